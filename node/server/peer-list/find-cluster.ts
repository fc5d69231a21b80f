/**
 * The first start with a list of peers. The machine asks the others until one invites it, or all are blank. It then
 * joins or founds as any server does, so a blank machine is always a new node, and has no vote until it has caught up.
 */

import { existsSync } from "node:fs";
import { asExpectedError } from "../../base/errors.ts";
import { sleep, unlessAborted } from "../../base/flow/abort.ts";
import type { Logger } from "../../base/telemetry/logger.ts";
import { machineOf } from "../../catalog/placement/machines.ts";
import { listenAddress } from "../../config/port-settings.ts";
import { createGuestServer } from "../../peers/invitations/guest-messages.ts";
import { answerInquiries, Inquiry, type InquiryAnswer } from "../../peers/invitations/inquiry.ts";
import { listen } from "../../startup/listen.ts";
import { newServerDirectory } from "../choose-manifest.ts";
import type { Inspection } from "../directory/inspect-directory.ts";
import { JoinError } from "../join/join-with-token.ts";
import { probeNetwork } from "../machine-network.ts";
import type { OpenServer } from "../open-server.ts";
import { serverConfig } from "../server-config.ts";
import type { ServerSettings } from "../settings/server-settings.ts";
import { type NextStep, nextStep } from "./next-step.ts";
import { nameOf, peerAddressOf } from "./peer-list.ts";
import { openWaitingPort, type WaitOptions } from "./waiting-port.ts";

const askEveryMs = 500;
const warnEveryMs = 10_000;

/**
 * Calls `open`, for a blank directory with a list only once the machine knows how to go on.
 * @throws what `open` throws; the reason of `stop`
 */
export async function openWithPeers(
  settings: ServerSettings,
  { layout, stored }: Inspection,
  open: (settings: ServerSettings) => Promise<OpenServer>,
  options: WaitOptions,
): Promise<OpenServer> {
  const { peerList, advertise = "", s3, isExisting } = settings;
  const isBlank = stored === undefined && !existsSync(layout.data) && !existsSync(layout.lastStart);
  if (peerList?.secret === undefined || !isBlank || settings.join !== undefined) return await open(settings);
  const { machines, secret } = peerList;
  const { stop, environment, logger } = options;
  const { clock } = environment;
  const own = machines.find(({ host, port }) => host === advertise && port === s3.port);
  if (own === undefined || machines.length === 1) return await open(settings);
  // The node that this one may replace was on the same machine, and its disk may return.
  const named = { ...settings, machine: settings.machine ?? machineOf({ peer: peerAddressOf(own) }) };
  const network = await probeNetwork();
  const planned = serverConfig(named, await newServerDirectory(layout, named, network), network);
  const [self, list] = [nameOf(own), machines.map(nameOf)];
  const inquiries = machines
    .filter((machine) => machine !== own)
    .map((machine) => [nameOf(machine), new Inquiry(peerAddressOf(machine), secret.text, clock)] as const);
  const blank = { type: "blank", machine: self, list } as const;
  const findGuest = answerInquiries(secret.text, async () => blank, { clock, greet: () => blank });
  const waiting = new WaitReason(logger, () => clock.monotonicMs());
  // Also open while an invitation is redeemed, which may time out again and again.
  await using _port = await openWaitingPort(planned, () => waiting.text, options);

  const waitForStep = async (): Promise<NextStep> => {
    await using ports = new AsyncDisposableStack();
    const { server, close } = createGuestServer(findGuest);
    await listen(server, listenAddress(planned.self.peer), "the peer port", logger);
    ports.defer(close);
    for (;;) {
      if (waiting.hasWaited) await sleep(clock, askEveryMs, stop);
      const round = inquiries.map(async ([name, inquiry]) => [name, await answerOf(inquiry)] as const);
      const step = nextStep(self, list, new Map(await unlessAborted(stop, Promise.all(round))), !isExisting);
      if (step.type !== "wait") return step;
      waiting.set(step.reason);
    }
  };
  for (;;) {
    const step = await waitForStep();
    try {
      if (step.type !== "join") return await open(named);
      const opened = await open({ ...named, join: step.token });
      const notice = `${layout.root} was empty, so this machine joins as the new node ${opened.self.id}. If it had data, check that its disk is mounted`;
      return { ...opened, warnings: [...opened.warnings, notice] };
    } catch (error) {
      // This machine's name may not lead to it yet, or the member may have just stopped.
      if (!(error instanceof JoinError)) throw error;
      waiting.set(error.message);
    }
  }
}

async function answerOf(inquiry: Inquiry): Promise<InquiryAnswer> {
  try {
    return await inquiry.ask();
  } catch (error) {
    const { code, message } = asExpectedError(error);
    const refused =
      "it is still starting, or has another root key or DEPOSITO_JOIN_SECRET, or was started without a list and needs a restart with this one";
    return { type: "wait", reason: code === "not-a-member" ? refused : message };
  }
}

/** Why the machine waits. A wait that lasts is logged now and then. */
class WaitReason {
  text = "asking the other machines whether a store exists";
  hasWaited = false;
  readonly #logger: Logger;
  readonly #nowMs: () => number;
  #dueMs: number;

  constructor(logger: Logger, nowMs: () => number) {
    this.#logger = logger;
    this.#nowMs = nowMs;
    this.#dueMs = nowMs() + warnEveryMs / 2;
  }

  set(text: string): void {
    this.text = text;
    this.hasWaited = true;
    if (this.#nowMs() < this.#dueMs) return;
    this.#dueMs = this.#nowMs() + warnEveryMs;
    this.#logger.warn(text);
  }
}
