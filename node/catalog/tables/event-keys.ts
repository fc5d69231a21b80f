/** Builds and parses the keys of the tables about webhooks (`key-space.ts`). */

import { type LogIndex, logIndex } from "../../base/ids.ts";
import { asBuffer, damagedKey, type KeyRange, prefixRange, table } from "./key-space.ts";

const idBytes = 6;
const afterId = 1 + idBytes;
const sequenceBytes = 8;

export const webhooksKey: Uint8Array = Buffer.of(table.webhooks);
/** The events of all webhooks, including removed ones. */
export const wholeOutboxRange: KeyRange = prefixRange(Buffer.of(table.outbox));

export function backlogKey(webhookId: LogIndex): Uint8Array {
  return webhookKey(table.backlog, webhookId, 0);
}

export function outboxKey(webhookId: LogIndex, sequence: number): Uint8Array {
  const key = webhookKey(table.outbox, webhookId, sequenceBytes);
  key.writeBigUInt64BE(BigInt(sequence), afterId);
  return key;
}

/** The webhook's waiting events, oldest first. */
export function outboxRange(webhookId: LogIndex, afterSequence = -1): KeyRange {
  return {
    from: outboxKey(webhookId, afterSequence + 1),
    before: prefixRange(webhookKey(table.outbox, webhookId, 0)).before,
  };
}

/** @throws {DepositoError} `catalog-damaged` */
export function parseOutboxKey(bytes: Uint8Array): { readonly webhookId: LogIndex; readonly sequence: number } {
  const key = asBuffer(bytes);
  if (key.length !== afterId + sequenceBytes) throw damagedKey(key);
  return { webhookId: logIndex(key.readUIntBE(1, idBytes)), sequence: Number(key.readBigUInt64BE(afterId)) };
}

function webhookKey(tableByte: number, webhookId: LogIndex, restBytes: number): Buffer {
  const key = Buffer.allocUnsafe(afterId + restBytes);
  key[0] = tableByte;
  key.writeUIntBE(webhookId, 1, idBytes);
  return key;
}
