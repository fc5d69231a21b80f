/**
 * The binary wire format of Raft messages. Unlike calls, they do not use msgpack: released nodes expect these exact
 * bytes, and a cluster is upgraded one node at a time.
 */

import { type LogIndex, logIndex, type NodeId, parseNodeId, type Term, term } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import type { Entry, EntryKind, LogPosition, RaftMessage } from "../../raft/types.ts";
import { ByteReader, ByteWriter } from "../transport/byte-codec.ts";

/** The codec of one field. `message` holds the fields that precede it. */
interface Field<T> {
  write(writer: ByteWriter, value: T, message: object): void;
  read(reader: ByteReader, message: object): T;
}

function integerField<T extends number>(make: (value: number) => T): Field<T> {
  return { write: (writer, value) => void writer.u64(value), read: (reader) => make(reader.u64()) };
}

const integer = integerField((value) => value);
const index: Field<LogIndex> = integerField(logIndex);
const termField: Field<Term> = integerField(term);
const flag: Field<boolean> = {
  write: (writer, value) => void writer.u8(value ? 1 : 0),
  read: (reader) => {
    const value = reader.u8();
    if (value > 1) reader.fail();
    return value === 1;
  },
};
const position: Field<LogPosition> = {
  write: (writer, at) => void writer.u64(at.index).u64(at.term),
  read: (reader) => ({ index: logIndex(reader.u64()), term: term(reader.u64()) }),
};
const optionalIndex: Field<LogIndex | undefined> = {
  write: (writer, value) => void (value === undefined ? writer.u8(0) : writer.u8(1).u64(value)),
  read: (reader) => (flag.read(reader, {}) ? logIndex(reader.u64()) : undefined),
};
/** An optional node id: u8 length (0 if absent), then the id. */
const node: Field<NodeId | undefined> = {
  write: (writer, id = "" as NodeId) => void writer.u8(id.length).raw(Buffer.from(id, "latin1")),
  read: (reader) => {
    const text = reader.raw(reader.u8()).toString("latin1");
    const id = parseNodeId(text);
    if (id === undefined && text !== "") reader.fail();
    return id;
  },
};
/**
 * Entries carry no index, because they follow `previous` without gaps. Their data is sent exactly as it was proposed.
 */
const entries: Field<readonly Entry[]> = {
  write: (writer, batch, message) => {
    const { previous } = message as { readonly previous: LogPosition };
    writer.u32(batch.length);
    for (const [at, entry] of batch.entries()) {
      invariant(
        entry.index === previous.index + at + 1,
        () => `entry ${entry.index} is out of sequence after ${previous.index}`,
      );
      writer.u64(entry.term).u8(entryKinds.indexOf(entry.kind)).u32(entry.data.length).raw(entry.data);
    }
  },
  read: (reader, message) => {
    const { previous } = message as { readonly previous: LogPosition };
    const count = reader.u32();
    // A count cannot be higher than the remaining bytes allow.
    if (count * entryHeaderBytes > reader.remaining || previous.index + count > Number.MAX_SAFE_INTEGER) reader.fail();
    const batch: Entry[] = [];
    for (let at = 1; at <= count && !reader.failed; at += 1) {
      const entryTerm = term(reader.u64());
      const kind = entryKinds[reader.u8()];
      const data = reader.raw(reader.u32());
      if (kind === undefined) reader.fail();
      else batch.push({ index: logIndex(previous.index + at), term: entryTerm, kind, data });
    }
    return batch;
  },
};
const appendResult: Field<Extract<RaftMessage, { type: "append-response" }>["result"]> = {
  write: (writer, result) => {
    if (result.type === "matched") return void writer.u8(1).u64(result.matchIndex);
    position.write(writer.u8(0).u64(result.previousIndex), result.hint, {});
  },
  read: (reader) => {
    if (flag.read(reader, {})) return { type: "matched", matchIndex: logIndex(reader.u64()) };
    return { type: "rejected", previousIndex: logIndex(reader.u64()), hint: position.read(reader, {}) };
  },
};

type Layouts = {
  readonly [T in RaftMessage["type"]]: {
    readonly [F in Exclude<keyof Extract<RaftMessage, { type: T }>, "type" | "term">]: Field<
      Extract<RaftMessage, { type: T }>[F]
    >;
  };
};

/**
 * A message is encoded as its type (u8: the position in this table, from 1), its term, and its fields in the order
 * listed.
 */
const layouts: Layouts = {
  "pre-vote-request": { last: position },
  "pre-vote-response": { granted: flag },
  "vote-request": { last: position, transfer: flag },
  "vote-response": { granted: flag },
  "append-request": { previous: position, commitIndex: index, entries },
  "append-response": { result: appendResult },
  "heartbeat-request": { commitIndex: index, commitTerm: termField, round: integer },
  "heartbeat-response": { round: integer },
  "install-snapshot-request": { snapshot: position },
  "read-index-request": { position: integer },
  "read-index-response": { position: integer, readIndex: optionalIndex, lastIndex: index },
  "timeout-now": {},
  "transfer-request": { to: node },
  "commit-notice": { commitIndex: index, commitTerm: termField },
};
const types = Object.keys(layouts) as RaftMessage["type"][];
const fields = new Map(types.map((type) => [type, Object.entries(layouts[type]) as [string, Field<unknown>][]]));

export function encodeRaftMessage(message: RaftMessage): Buffer {
  const writer = new ByteWriter().u8(types.indexOf(message.type) + 1).u64(message.term);
  for (const [name, field] of fields.get(message.type) ?? [])
    field.write(writer, message[name as keyof RaftMessage], message);
  return writer.finish();
}

/**
 * Returns undefined for a malformed or unknown message. Entries are views into `bytes`. Anything that a newer node
 * appends after the known fields is ignored.
 */
export function decodeRaftMessage(bytes: Buffer): RaftMessage | undefined {
  const reader = new ByteReader(bytes);
  const type = types[reader.u8() - 1];
  if (type === undefined) return undefined;
  const message: Record<string, unknown> = { type, term: term(reader.u64()) };
  for (const [name, field] of fields.get(type) ?? []) message[name] = field.read(reader, message);
  return reader.failed ? undefined : (message as RaftMessage);
}

const entryHeaderBytes = 13;
const entryKinds: readonly EntryKind[] = ["noop", "command", "configuration"];
