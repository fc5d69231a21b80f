/**
 * The outbox holds each event until its webhook has taken it. A row is written by the log entry that makes the change,
 * so every acknowledged change has its event, and no refused one has.
 */

import type { ClientId, LogIndex } from "../../base/ids.ts";
import { decodeFields, encodeFields, type Fields, idOf, textOf, uuidField } from "../codec/fields.ts";
import { choice, type Field, integer, optional, rowOf, verbatim } from "../codec/layouts.ts";
import type { CommandOf, FileCommand } from "../commands/command-types.ts";
import { bucketOf } from "../folders/folder.ts";
import { readFolderRow } from "../folders/read-folders.ts";
import { originalName } from "../model/names.ts";
import type { CatalogView, Outcome } from "../model/types.ts";
import type { Draft } from "../tables/draft.ts";
import { outboxKey, parseOutboxKey } from "../tables/event-keys.ts";
import type { Row } from "../tables/read-rows.ts";
import { fileFields, fileNameOf, fileOf } from "../tables/row-codec.ts";
import { backlogCapacity, putBacklog, readBacklog } from "./backlog.ts";
import { type EventRequest, eventNames, type FileEvent } from "./event.ts";
import { type DecidedChange, eventsOf } from "./file-events.ts";
import { matchesEvent, type Subscription } from "./subscriptions.ts";
import { readWebhooks } from "./webhooks.ts";

export interface OutboxEntry {
  readonly webhookId: LogIndex;
  /** Grows with each event of the webhook. It follows the time in microseconds, so it also grows across a restore. */
  readonly sequence: number;
  readonly event: FileEvent;
}

/** The maximum length of each field of an `EventRequest`. */
export const maxRequestFactLength = 256;
/** Keeps a sequence a safe integer, however wrong a clock is. */
const latestSequenceMs = 2 ** 43;

const text = optional(verbatim((value) => textOf(value, maxRequestFactLength)));
export const eventRequestField: Field<EventRequest> = rowOf<EventRequest>({ id: text, address: text, userAgent: text });
const row = rowOf<Omit<FileEvent, "record"> & { readonly record: unknown }>({
  name: choice(eventNames),
  clientId: { write: uuidField, read: idOf },
  file: verbatim(fileNameOf),
  at: integer,
  record: optional(verbatim((value) => value)),
  versionId: text,
  principal: text,
  request: optional(eventRequestField),
});

/** @throws {DepositoError} `catalog-damaged` */
export function outboxEntryOf({ key, value }: Row): OutboxEntry {
  const event = decodeFields(value, "catalog-damaged", "an event", (fields): FileEvent => {
    const read = row.read(fields);
    return { ...read, record: read.record === undefined ? undefined : fileOf(read.clientId, read.file, read.record) };
  });
  return { ...parseOutboxKey(key), event };
}

function encodeOutboxRow(event: FileEvent): Uint8Array {
  const record = event.record && fileFields({ ...event.record, holders: [] });
  return encodeFields(row.write({ ...event, record }) as Fields);
}

/** Whether a bucket in which the command changes a file has subscriptions. */
export function hasSubscriptions(view: CatalogView, command: FileCommand): boolean {
  if (readWebhooks(view).length === 0) return false;
  const { clientId, name } = command;
  const names = [originalName(name) ?? name, (command.type === "edit" ? command.newName : undefined) ?? name];
  return names.some((each) => readSubscriptions(view, clientId, each).length > 0);
}

function readSubscriptions(view: CatalogView, clientId: ClientId, name: string): readonly Subscription[] {
  return readFolderRow(view, clientId, bucketOf(name))?.settings?.subscriptions ?? [];
}

/** Adds each event of the change once for every webhook that a matching subscription names. */
export function addToOutbox(draft: Draft, change: DecidedChange): void {
  const webhooks = readWebhooks(draft);
  if (webhooks.length === 0) return;
  for (const event of eventsOf(change)) {
    const matching = readSubscriptions(draft, event.clientId, event.file).filter((each) => matchesEvent(each, event));
    let value: Uint8Array | undefined;
    for (const { id, name, clientId, limit } of webhooks) {
      if (clientId !== event.clientId || !matching.some(({ webhook }) => webhook === name)) continue;
      const backlog = readBacklog(draft, id);
      if (backlog.count >= backlogCapacity(limit, draft.cluster.level)) {
        putBacklog(draft, id, { ...backlog, dropped: backlog.dropped + 1 });
        continue;
      }
      const lastSequence = Math.max(backlog.lastSequence + 1, Math.min(event.at, latestSequenceMs) * 1000);
      value ??= encodeOutboxRow(event);
      draft.write(outboxKey(id, lastSequence), value, true);
      putBacklog(draft, id, { ...backlog, count: backlog.count + 1, lastSequence });
    }
  }
}

export function decideNoteDelivered(draft: Draft, command: CommandOf<"note-delivered">): Outcome {
  const { webhookId } = command;
  const [delivered, givenUp] = [command.delivered, command.givenUp].map((sequences) => {
    let count = 0;
    for (const sequence of sequences) {
      const key = outboxKey(webhookId, sequence);
      if (draft.get(key) === undefined) continue;
      draft.write(key, undefined);
      count += 1;
    }
    return count;
  }) as [number, number];
  if (readWebhooks(draft).some(({ id }) => id === webhookId)) {
    const before = readBacklog(draft, webhookId);
    putBacklog(draft, webhookId, {
      ...before,
      count: before.count - delivered - givenUp,
      givenUp: before.givenUp + givenUp,
    });
  }
  return { type: "done" };
}
