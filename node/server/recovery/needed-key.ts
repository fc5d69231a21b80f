/** Tells which encryption key a backup needs, and whether the operator has it at hand. */

import type { ClusterKeysRow, WrappedKey } from "../../catalog/tables/cluster-keys.ts";
import type { EncryptionKey } from "../../config/encryption-key.ts";
import { labelText, OperatorKey } from "../../encryption/operator-key.ts";
import { refusal } from "../refusal.ts";

/** The notes on a new backup. Empty if the cluster has no encryption key. */
export function describeNeededKey({ keys }: ClusterKeysRow): readonly string[] {
  const current = keys.at(-1);
  if (current === undefined) return [];
  return [`${needOf(current)}, which it does not contain. Keep that key as long as the backup, even after a rotation`];
}

/** Says which key the backup needs. Undefined if it needs none, or if one of `given` opens it. */
export function describeMissingKey({ keys }: ClusterKeysRow, given: readonly EncryptionKey[]): string | undefined {
  const current = keys.at(-1);
  const atHand = given.map((key) => new OperatorKey(key));
  if (current === undefined || atHand.some((key) => key.unwrap(current) !== undefined)) return undefined;
  return `${needOf(current)}, but you gave ${atHand.map(labelText).join(" and ") || "none"}`;
}

/**
 * The notes on a restore.
 * @throws {DepositoError} `config-invalid` if this is a rehearsal, and none of `given` opens the backup's key
 */
export function checkNeededKey(
  row: ClusterKeysRow,
  given: readonly EncryptionKey[],
  isRehearsal: boolean,
): readonly string[] {
  const { keys } = row;
  const current = keys.at(-1);
  if (current === undefined) return [];
  const atHand = given.map((key) => new OperatorKey(key));
  const opens = (wrapped: WrappedKey) => atHand.some((key) => key.unwrap(wrapped) !== undefined);
  const earlier = keys
    .filter((key) => key !== current && !opens(key))
    .map((key) => `files that were encrypted before the cluster started over need the key ${labelsOf(key)}`);
  const problem = describeMissingKey(row, given);
  if (problem === undefined)
    return [`${needOf(current)}. The key that you gave opens it: start every node with it`, ...earlier];
  if (isRehearsal)
    throw refusal(
      `${problem}: set DEPOSITO_ENCRYPTION_KEY to that key and keep any key that it replaces, or pass --encryption-key-lost if it is gone for good`,
    );
  return [
    `${problem}. Start every node with that key in DEPOSITO_ENCRYPTION_KEY, and keep any key that it replaces. ` +
      "A node without the needed key destroys nothing, but " +
      "cannot serve encrypted files or S3, and reads from remotes only after a restore with --encryption-key-lost",
    ...earlier,
  ];
}

function needOf(key: WrappedKey): string {
  return `this backup needs the encryption key ${labelsOf(key)}`;
}

function labelsOf({ wraps }: WrappedKey): string {
  return wraps.map(labelText).join(" or ");
}
