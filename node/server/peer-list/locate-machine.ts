/** Finds this machine in the list of its peers. */

import { lookup } from "node:dns/promises";
import { hostname } from "node:os";
import { isWildcardAddress } from "../../base/addresses.ts";
import type { Clock } from "../../base/clock.ts";
import { sleep } from "../../base/flow/abort.ts";
import type { Logger } from "../../base/telemetry/logger.ts";
import { canBind } from "../machine-network.ts";
import { refusal } from "../refusal.ts";
import type { ServerSettings } from "../settings/server-settings.ts";
import { type ListedMachine, nameOf } from "./peer-list.ts";

/** What the machine knows about itself and about names. */
export interface Surroundings {
  readonly hostName: string;
  /** Empty if the name does not resolve. */
  readonly addressesOf: (host: string) => Promise<readonly string[]>;
  readonly isOwn: (address: string) => Promise<boolean>;
}

const system: Surroundings = {
  hostName: hostname(),
  addressesOf: async (host) => (await lookup(host, { all: true }).catch(() => [])).map(({ address }) => address),
  isOwn: (address) => canBind(address, 0),
};

const retryMs = 500;
const warnEveryTries = 20;

/**
 * Returns the settings with this machine's directories and addresses. Waits while its name may not resolve yet.
 * @throws {DepositoError} `config-invalid`
 */
export async function locateMachine(
  settings: ServerSettings,
  { clock, logger }: { readonly clock: Clock; readonly logger: Logger },
  surroundings = system,
): Promise<ServerSettings> {
  const { peerList, s3, peer } = settings;
  if (peerList === undefined) return settings;
  const candidates = peerList.machines.filter(({ port }) => port === s3.port);
  for (let tries = 0; ; tries++) {
    const { own, unresolved } = await findOwn(candidates, settings, surroundings);
    const [machine, ...others] = own;
    if (machine !== undefined && others.length === 0) {
      const { host, peerPort, directories } = machine;
      return { ...settings, directories, advertise: host, peer: peer ?? { host: s3.host, port: peerPort } };
    }
    if (others.length > 0)
      throw refusal(`${own.map(nameOf).join(" and ")} all lead to this machine: name its own with --advertise HOST`);
    if (unresolved.length === 0)
      throw refusal(
        `this machine is none of ${candidates.map(nameOf).join(", ")}: add it to the list. If the others reach it at ` +
          "an address that it does not have itself, name its entry with --advertise HOST",
      );
    if (tries % warnEveryTries === 1)
      logger.warn(`waiting to find this machine in the list: ${unresolved.join(", ")} cannot be resolved yet`);
    await sleep(clock, retryMs, new AbortController().signal);
  }
}

async function findOwn(
  candidates: readonly ListedMachine[],
  { advertise, s3 }: ServerSettings,
  { hostName, addressesOf, isOwn }: Surroundings,
): Promise<{ readonly own: readonly ListedMachine[]; readonly unresolved: readonly string[] }> {
  if (advertise !== undefined)
    return { own: candidates.filter(({ host }) => host === advertise.toLowerCase()), unresolved: [] };
  // A pod's name resolves late, and at first perhaps to the address of its predecessor.
  const name = `${hostName.toLowerCase()}.`;
  const named = candidates.filter(({ host }) => `${host}.`.startsWith(name) || name.startsWith(`${host}.`));
  if (named.length === 1) return { own: named, unresolved: [] };
  const bound = s3.host === undefined || isWildcardAddress(s3.host) ? undefined : await addressesOf(s3.host);
  const found = await Promise.all(
    candidates.map(async (machine) => {
      const addresses = await addressesOf(machine.host);
      const matches = await Promise.all(addresses.map(async (each) => bound?.includes(each) ?? (await isOwn(each))));
      return { machine, isResolved: addresses.length > 0, isOwn: matches.includes(true) };
    }),
  );
  return {
    own: found.filter((each) => each.isOwn).map(({ machine }) => machine),
    unresolved: found.filter(({ isResolved }) => !isResolved).map(({ machine }) => machine.host),
  };
}
