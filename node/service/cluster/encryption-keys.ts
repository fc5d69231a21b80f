/**
 * Makes and changes the row of the cluster's encryption keys. Nodes tell each other only the fingerprints of their
 * operator's keys. A rotation never leaves a node without a wrap that it can open:
 *
 *   old ── a node starts with both keys ──► old and new ── every node has reported the new one ──► new
 */

import { DepositoError } from "../../base/errors.ts";
import type { NodeId } from "../../base/ids.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import { stayingMembers } from "../../catalog/placement/members.ts";
import { readRemotes } from "../../catalog/remotes/read-remotes.ts";
import {
  type ClusterKeysRow,
  type OperatorKeyLabel,
  readClusterKeys,
  type WrappedKey,
} from "../../catalog/tables/cluster-keys.ts";
import type { Keyring } from "../../encryption/cluster-keys.ts";
import { FileKey, keyBytes } from "../../encryption/file-key.ts";
import { nodesWithout, opensKey, type ReportedKeys } from "../../encryption/key-needs.ts";
import { labelText, type OperatorKey } from "../../encryption/operator-key.ts";
import { type EarlierBackups, earlierBackups } from "../encryption/earlier-backups.ts";
import { type ErasureState, erasureStateOf, lastRewrite } from "../encryption/erasure-state.ts";
import type { ServiceOptions } from "../options.ts";
import { proposeOnce } from "../request/propose-once.ts";
import { type KeyTroubleOptions, ownKeyNeed, reportedKeys } from "./key-trouble.ts";

type Options = Pick<ServiceOptions, "replication" | "gossip" | "random" | "operatorKey">;
export type AdoptionOptions = Options & KeyTroubleOptions & { readonly keyring: Keyring };

export interface NodeKeys {
  readonly id: NodeId;
  readonly isUp: boolean;
  /** Its own key first, as it last reported them. */
  readonly keys: readonly OperatorKeyLabel[];
  /** Whether one of them opens the key for new files. */
  readonly opens: boolean;
}

export interface EncryptionKeysState {
  readonly keys: readonly WrappedKey[];
  readonly nodes: readonly (NodeKeys & { readonly erasure: ErasureState })[];
  readonly earlierBackups: readonly EarlierBackups[];
}

export interface KeyChange extends EncryptionKeysState {
  readonly before: readonly WrappedKey[];
  readonly changed: boolean;
  /** After starting over: the remotes whose secrets are sealed under the lost key. */
  readonly closedRemotes?: readonly string[];
}

export interface EncryptionKeyOperations {
  /** Uses only local state, so it also works without a majority. */
  state(): EncryptionKeysState;
  /**
   * Drops the wraps of earlier operator's keys. A key of the cluster that the new one has not wrapped keeps its wraps.
   * @throws {DepositoError} `precondition-failed` unless all nodes are up with the same key, which opens the cluster's
   */
  finishRotation(): Promise<KeyChange>;
  /**
   * Adds a key for new files, because no node opens the present one. That one stays, for when its key is found.
   * @throws {DepositoError} `precondition-failed`, also while a node is down that is not among those `gone` for good
   */
  startOver(gone?: readonly string[]): Promise<KeyChange>;
}

export function encryptionKeyOperations(options: Options): EncryptionKeyOperations {
  const state = () => ({
    keys: readClusterKeys(options.replication.catalog).keys,
    nodes: nodeKeys(options).map((node) => ({ ...node, erasure: erasureStateOf(options, node.id) })),
    earlierBackups: earlierBackups(options.replication.catalog, lastRewrite(options)),
  });
  const change = async (decide: (row: ClusterKeysRow) => readonly WrappedKey[]) => {
    await options.replication.barrier();
    const row = readClusterKeys(options.replication.catalog);
    if (row.keys.length === 0) throw refusal("the cluster has no encryption key: see deposito encryption status");
    const keys = decide(row);
    const changed = wrapCount(keys) !== wrapCount(row.keys);
    if (changed) await replaceKeys(options, row, keys);
    return { ...state(), before: row.keys, changed };
  };
  return {
    state,
    finishRotation: () => change((row) => withoutEarlierWraps(options, row)),
    async startOver(gone = []) {
      const result = await change((row) => withNewKey(options, row, gone));
      const remotes = readRemotes(options.replication.catalog).filter((remote) => remote.state !== "lost");
      return { ...result, closedRemotes: remotes.map(({ name }) => name) };
    },
  };
}

function wrapCount(keys: readonly WrappedKey[]): number {
  return keys.flatMap(({ wraps }) => wraps).length;
}

function withoutEarlierWraps(options: Options, { keys }: ClusterKeysRow): readonly WrappedKey[] {
  const nodes = nodeKeys(options);
  const down = nodes.filter(({ isUp }) => !isUp);
  if (down.length > 0) throw refusal(`the key of ${idsOf(down)} is unknown: start or remove each node that is down`);
  const { fingerprint } = sharedKey(options, nodes);
  const newWraps = ({ wraps }: WrappedKey) => wraps.filter((wrap) => wrap.fingerprint === fingerprint);
  if (keys.slice(-1).flatMap(newWraps).length === 0)
    throw refusal(
      "the nodes' key does not open the cluster's yet: restart one with the previous key in DEPOSITO_OTHER_ENCRYPTION_KEY",
    );
  return keys.map((key) => (newWraps(key).length === 0 ? key : { ...key, wraps: newWraps(key) }));
}

function withNewKey(options: Options, { keys }: ClusterKeysRow, gone: readonly string[]): readonly WrappedKey[] {
  // A node that is leaving may have the last copy of the key too.
  const members = options.replication.members().filter(({ state }) => state !== "lost");
  const nodes = reportedKeys(options.gossip, members);
  const opening = nodes.filter((node) => node.isUp && keys.slice(-1).some((key) => opensKey(node.keys ?? [], key)));
  if (opening.length > 0)
    throw refusal(`the key is not lost: copy it from ${idsOf(opening)} to the other nodes, ${keepAdvice}`);
  const down = nodes.filter(({ isUp }) => !isUp);
  const mistaken = gone.find((name) => down.every(({ id }) => id !== name));
  if (mistaken !== undefined) throw refusal(`${mistaken} is not a node that is down, so it cannot be gone`);
  const unknown = down.filter(({ id }) => !gone.includes(id));
  if (unknown.length > 0)
    throw refusal(
      `the key of ${idsOf(unknown)} is unknown, and may be the missing one: start each node that is down, with the key that it has. ` +
        `If they are gone for good, run deposito encryption start-over --gone ${down.map(({ id }) => id).join(" ")}`,
    );
  const up = nodeKeys(options).filter(({ isUp }) => isUp);
  return [...keys, newKey(sharedKey(options, up), options)];
}

const keepAdvice = "and keep any key that it replaces in DEPOSITO_OTHER_ENCRYPTION_KEY";

/** @throws {DepositoError} `precondition-failed` unless this node's key is the own key of all `nodes` */
function sharedKey({ operatorKey }: Options, nodes: readonly NodeKeys[]): OperatorKey {
  const advice = `restart every node with the new key in DEPOSITO_ENCRYPTION_KEY, ${keepAdvice}`;
  if (operatorKey === undefined) throw refusal(`this node has no key: ${advice}`);
  const others = nodesWithout(nodes, operatorKey);
  if (others.length > 0)
    throw refusal(
      `the nodes' keys differ: this one has ${labelText(operatorKey)}, unlike ${others.join(", ")}. First ${advice}`,
    );
  return operatorKey;
}

/** Whether this node must not make the cluster's first key yet. */
export function waitsForFirstKey(options: KeyTroubleOptions): boolean {
  return ownKeyNeed(options)?.type === "same-key";
}

/** Whether the row lacks something that this node can add, as of its own catalog. */
export function needsAdoption({ replication: { catalog }, keyring, operatorKey: own }: AdoptionOptions): boolean {
  if (own === undefined) return false;
  const { keys } = readClusterKeys(catalog);
  return keys.length === 0 || keys.some((key) => own.unwrap(key) === undefined && keyring.unwrap(key) !== undefined);
}

/**
 * Makes the cluster's first key, or wraps those that only this node's other key opens with its own key too.
 * @throws {DepositoError} `no-quorum`; `node-busy` if another node was faster
 */
export async function adoptOperatorKey(options: AdoptionOptions): Promise<void> {
  const { replication, keyring, random, operatorKey: own } = options;
  if (own === undefined || !needsAdoption(options)) return;
  await replication.barrier();
  if (!needsAdoption(options) || waitsForFirstKey(options)) return;
  const row = readClusterKeys(replication.catalog);
  const keys = row.keys.map((key) => {
    const bytes = own.unwrap(key) === undefined ? keyring.unwrap(key) : undefined;
    return bytes === undefined ? key : { ...key, wraps: [...key.wraps, own.wrap(bytes, random)] };
  });
  await replaceKeys(options, row, keys.length === 0 ? [newKey(own, options)] : keys);
}

export function nodeKeys({ replication, gossip }: Options): readonly NodeKeys[] {
  const current = readClusterKeys(replication.catalog).keys.at(-1);
  return stayingMembers(replication.members()).map(({ id }) => {
    const report = gossip.of(id);
    const keys = report?.status.encryptionKeys ?? [];
    const opens = current !== undefined && opensKey(keys, current);
    return { id, isUp: report?.alive === true, keys, opens };
  });
}

/** The running nodes that can do what this one cannot, because it lacks the key. Empty if it has the key. */
export function keyedStandIns(options: Options, self: NodeId): readonly NodeId[] {
  const keyed = nodeKeys(options).flatMap(({ id, isUp, opens }) => (isUp && opens ? id : []));
  return keyed.includes(self) ? [] : keyed;
}

function newKey(own: OperatorKey, { random }: Options): WrappedKey {
  const bytes = random.secret(keyBytes);
  return { id: new FileKey(bytes).id, wraps: [own.wrap(bytes, random)] };
}

async function replaceKeys({ replication }: Options, seen: ClusterKeysRow, keys: readonly WrappedKey[]): Promise<void> {
  const command = { type: "set-cluster-keys", revision: seen.revision + 1, keys } as const;
  const outcome = await proposeOnce(replication, command, {}, "operator");
  if (outcome.type === "refused") throw refusalError(outcome);
}

function idsOf(nodes: readonly ReportedKeys[]): string {
  return nodes.map(({ id }) => id).join(", ");
}

function refusal(message: string): DepositoError {
  return new DepositoError("precondition-failed", message);
}
