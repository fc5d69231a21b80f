/**
 * Both ends of `peers/invitations/member-notice.ts`. A member that starts on a blank disk founds a second store, and
 * the nodes that keep calling it make it stop.
 */

import { asExpectedError, DepositoError } from "../base/errors.ts";
import type { NodeId } from "../base/ids.ts";
import type { Address } from "../catalog/model/types.ts";
import { hasSeveralMachines, machineOf } from "../catalog/placement/machines.ts";
import { type KeyId, readRootKey } from "../catalog/tables/access-keys.ts";
import type { Replication } from "../consensus/types.ts";
import type { Guest } from "../peers/invitations/guest-messages.ts";
import {
  keyIdOfNotice,
  type MemberNotice,
  noticeKeyOf,
  receiveNotice,
  sendNotice,
} from "../peers/invitations/member-notice.ts";
import { isQuorum } from "../raft/quorum.ts";
import { slowHash } from "../service/access/chosen-secrets.ts";
import type { NodeContext } from "./node-context.ts";

/** Each notice is a guess at the root password, and costs a slow hash. */
const minHashIntervalMs = 1000;
/** A caller with the right key has proved it by then. */
const warnAfterMs = 5000;
const warnIntervalMs = 600_000;

export class FormerMemberError extends DepositoError {
  readonly notice: MemberNotice;

  constructor(notice: MemberNotice) {
    super("data-directory-foreign", `the cluster ${notice.cluster} expects its node ${notice.node} at this address`);
    this.notice = notice;
  }
}

/** Returns the function to call whenever a stranger has answered at a member's address. */
export function createNoticeSender(
  { config, environment: { clock }, fatal }: NodeContext,
  replication: Pick<Replication, "catalog" | "members" | "configuration">,
): (node: NodeId, address: Address) => void {
  const inFlight = new Set<NodeId>();
  const send = async (node: NodeId, address: Address): Promise<void> => {
    const rootKey = readRootKey(replication.catalog);
    const machines = new Map(replication.members().map((member) => [member.id, machineOf(member)]));
    const hasMajority = isQuorum(replication.configuration(), (voter) => machines.get(voter) !== machines.get(node));
    if (rootKey !== undefined)
      await sendNotice(address, rootKey, { cluster: config.cluster, node, hasMajority }, clock);
  };
  return (node, address) => {
    if (inFlight.has(node)) return;
    inFlight.add(node);
    void send(node, address)
      .catch(asExpectedError)
      .catch(fatal)
      .finally(() => inFlight.delete(node));
  };
}

/**
 * Returns the peer port's lookup of a notice's key. TLS cannot wait for a slow hash, so one attempt starts the hash and
 * the next may use it, once.
 */
export function createNoticeListener(context: NodeContext): ((identity: string) => Guest | undefined) | undefined {
  const { newlyFounded, config, environment, late, logger, fatal } = context;
  if (newlyFounded === undefined) return undefined;
  const { clock } = environment;
  let prepared: { readonly keyId: KeyId; readonly psk: Buffer } | undefined;
  let nextHashMs = Number.NEGATIVE_INFINITY;
  let nextWarningMs: number | undefined;
  const prepare = async (keyId: KeyId, secret: string): Promise<void> => {
    nextHashMs = Number.POSITIVE_INFINITY;
    prepared = { keyId, psk: noticeKeyOf(await slowHash(keyId, secret)) };
    nextHashMs = clock.monotonicMs() + minHashIntervalMs;
  };
  const serve: Guest["serve"] = async (socket) => {
    const notice = await receiveNotice(socket, clock);
    if (notice !== undefined && notice.cluster !== config.cluster) fatal(new FormerMemberError(notice));
  };
  return (identity) => {
    const keyId = keyIdOfNotice(identity);
    // Nobody invites a second machine to a store by accident.
    if (keyId === undefined || hasSeveralMachines(late.members?.() ?? [])) return undefined;
    const nowMs = clock.monotonicMs();
    nextWarningMs ??= nowMs + warnAfterMs;
    if (nowMs >= nextWarningMs) {
      nextWarningMs = nowMs + warnIntervalMs;
      logger.warn(unprovenWarning);
    }
    if (prepared?.keyId === keyId) {
      const { psk } = prepared;
      prepared = undefined;
      return { psk, serve };
    }
    if (newlyFounded.rootSecret !== undefined && nowMs >= nextHashMs)
      prepare(keyId, newlyFounded.rootSecret).catch(fatal);
    return undefined;
  };
}

const unprovenWarning =
  "the nodes of another cluster keep calling this server as one of their own, but this is a new, separate store. If " +
  'the machine has lost its disk or its mount, stop the server, and see "A machine comes back changed" in docs/recovery.md';
