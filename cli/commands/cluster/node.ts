import { setTimeout as delay } from "node:timers/promises";
import type { Command } from "commander";
import {
  type AddNodeRequest,
  type ClusterNodeJson,
  DepositoProblem,
  type NodeMembershipJson,
  type UnsafeFileJson,
} from "../../../client/index.ts";
import { CommandError } from "../../errors/command-error.ts";
import { type WaitOptions, withCommonOptions, withWait } from "../../options/common-options.ts";
import { unsafeFileText } from "../../output/unsafe-file-text.ts";
import { waitTimeoutError } from "../../remote/replica-status.ts";
import { type CommonOptions, inSession, type Session } from "../../session.ts";

interface NodeOptions extends CommonOptions, WaitOptions {
  readonly cancel?: boolean;
  readonly acceptDataLoss?: boolean;
}

const pollMs = 500;
/** The most files that are listed if they keep a drain from ending. */
const maxListedFiles = 10;

export function addNode(program: Command): void {
  const node = program
    .command("node")
    .summary("add, drain and remove nodes")
    .description("Changes which nodes the running cluster has, while clients go on. Needs the admin token.");
  withCommonOptions(
    withWait(
      node
        .command("add <id> <peer>")
        .summary("let a node in")
        .description("Lets a node in that runs already and waits; <peer> is host:port, where its peer port answers."),
      "end only when it has caught up",
    ),
  ).action((id: string, peer: string, options: NodeOptions) =>
    inSession(options, async (session) => {
      const result = await addMember(session, { id, peer: parsePeer(peer) }, options);
      // The node that answers may not have applied the change yet.
      const hasCaughtUp = (node: ClusterNodeJson) => node.membership !== "learner" || node.role === "storage";
      await printOrWait(session, result, options, (node) => node !== undefined && hasCaughtUp(node));
    }),
  );
  withCommonOptions(
    withWait(
      node
        .command("drain <id>")
        .summary("have a node's replicas made elsewhere")
        .description(
          "Has the replicas of a node made elsewhere. It stays a member, and gets no new ones.\n" +
            "Says which files hold it up, if no other node can take them, and what would help.",
        ),
      "end only when it has none left",
    ).option("--cancel", "it keeps what it has, and takes replicas again"),
    { "--cancel": "always" },
  ).action((id: string, options: NodeOptions) =>
    inSession(options, async (session) => {
      const { signal } = session;
      const operator = session.operator();
      if (options.cancel === true)
        return await printOrWait(
          session,
          await operator.cancelDrain(id, { signal }),
          { ...options, wait: false },
          () => true,
        );
      await drain(session, id, options);
    }),
  );
  withCommonOptions(
    withWait(
      node
        .command("remove <id>")
        .summary("take a node out for good")
        .description("Takes a node out for good: others get its replicas first, then it is forgotten and ends itself."),
      "end only when it is gone",
    ).option("--accept-data-loss", "it never comes back: give up what only it has (`status --files` lists that)"),
    { "--accept-data-loss": "always" },
  ).action((id: string, options: NodeOptions) =>
    inSession(options, async (session) => {
      const { acceptDataLoss = false } = options;
      const result = await session.operator().removeNode(id, { signal: session.signal, acceptDataLoss });
      await printOrWait(session, result, options, (node) => node === undefined);
    }),
  );
  addRaiseLevel(node);
}

function addRaiseLevel(node: Command): void {
  withCommonOptions(
    node
      .command("raise-level")
      .summary("turn on what a new release brings")
      .description(
        "Turns on what a new release brings, as far as every node can follow. The leader does so by itself when all have\n" +
          "been up for a while. No node can go back to the older release afterwards.",
      ),
  ).action((options: CommonOptions) =>
    inSession(options, async (session) => {
      const { level } = await session.operator().raiseLevel({ signal: session.signal });
      session.output.result({ level }, String(level));
    }),
  );
}

/** Adds a node. With `--wait`, one that is being added already is waited for. */
async function addMember(session: Session, node: AddNodeRequest, { wait }: NodeOptions): Promise<NodeMembershipJson> {
  const { signal } = session;
  const operator = session.operator();
  try {
    return await operator.addNode(node, { signal });
  } catch (error) {
    if (wait !== true || !(error instanceof DepositoProblem) || error.slug !== "already-a-member") throw error;
    const { nodes } = await operator.cluster({ signal });
    const member = nodes.find(({ id }) => id === node.id);
    // A member that is not up may be the former node of this id, which must be removed first.
    if (member?.state !== "up" || member.membership !== "learner") throw error;
    return member;
  }
}

/** Drains a node, and lists the first files that no other node can take, with what would help. */
async function drain(session: Session, id: string, options: NodeOptions): Promise<void> {
  const { output, signal } = session;
  const { texts } = output;
  const result = await session.operator().drain(id, { signal });
  const held: UnsafeFileJson[] = [];
  for await (const file of session.operator().heldFiles(id, { signal })) if (held.push(file) > maxListedFiles) break;
  const remedies = new Set(held.flatMap(({ remedy }) => remedy ?? []));
  const isBlocked = remedies.has("add-node");
  if (options.wait === true && !isBlocked) return await printOrWait(session, result, options, isEmpty, texts.drained);
  const files = held.slice(0, maxListedFiles).map((file) => `  ${unsafeFileText(file, output)}`);
  const lines =
    held.length === 0 ? [] : [texts.drainBlocked(id), ...files, ...(held.length > maxListedFiles ? ["  …"] : [])];
  output.result({ ...result, held }, [`${id}  ${texts.draining}`, ...lines]);
  for (const remedy of remedies) output.note(`${texts.labels.hint} ${texts.remedies[remedy]}`);
  if (options.wait === true) session.setExitReason("unsafe");
}

function isEmpty(node: ClusterNodeJson | undefined): boolean {
  return node === undefined || node.replicas.present + node.replicas.missing + node.replicas.doomed === 0;
}

/** Prints the result, and with `--wait` waits until the change has ended. */
async function printOrWait(
  session: Session,
  { id, membership }: NodeMembershipJson,
  options: NodeOptions,
  isDone: (node: ClusterNodeJson | undefined) => boolean,
  doneText?: string,
): Promise<void> {
  const { output, signal } = session;
  const { texts } = output;
  if (options.wait !== true) return output.result({ id, membership }, `${id}  ${texts.memberships[membership]}`);
  const progress = await output.openProgress(1, undefined);
  const transfer = progress.start(id);
  const deadlineMs = performance.now() + 1000 * options.waitLimit;
  let initialReplicas = 0;
  for (;;) {
    const { nodes } = await session.operator().cluster({ signal });
    const node = nodes.find((each) => each.id === id);
    if (isDone(node)) {
      const current = node?.membership ?? "removed";
      return output.result({ id, membership: current }, `${id}  ${(node && doneText) ?? texts.memberships[current]}`);
    }
    if (performance.now() > deadlineMs) throw waitTimeoutError(session, id, options);
    const remaining = node?.replicas.present ?? 0;
    initialReplicas = Math.max(initialReplicas, remaining);
    transfer.update(initialReplicas - remaining, initialReplicas);
    transfer.phase(texts.progress.replicasLeft(remaining));
    await delay(pollMs, undefined, { signal });
  }
}

/** `host:port`, with an IPv6 address in brackets. */
function parsePeer(text: string): { readonly host: string; readonly port: number } {
  const [, bracketed, plain, port] = /^(?:\[([^\]]+)\]|([^:]+)):(\d{1,5})$/.exec(text) ?? [];
  const host = bracketed ?? plain;
  if (host !== undefined && Number(port) <= 65_535) return { host, port: Number(port) };
  throw new CommandError(
    "usage",
    `${text} is not the address of a peer port`,
    "write it as host:port, such as 10.0.0.4:4101",
  );
}
