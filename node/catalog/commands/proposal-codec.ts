/**
 * The encoding of proposals, on the way to the leader and in the log: `[id, basis, command, …its fields]`.
 *
 * They come from peers, so decoding checks everything.
 */

import { DepositoError, hasCode } from "../../base/errors.ts";
import { choiceOf, decodeFields, encodeFields, type Fields, idOf, logIndexOf, uuidField } from "../codec/fields.ts";
import { maxProposalBytes } from "../model/limits.ts";
import { commandFields, commandOf, commandTypes } from "./command-layouts.ts";
import type { Command, Proposal } from "./command-types.ts";

// Whether a node may be removed depends on which others take replicas: so a drain decides with. Behind another level not all can be read here.
const membershipTypes = (["add-member", "remove-member", "forget-member", "drain-member", "raise-level"] as const).map(
  (type) => commandTypes.indexOf(type),
);
/** The 16 bytes of the id, with their two bytes of length. */
const idBytes = 18;
/** How msgpack begins an array of more than 15 elements: with this byte, and two for how many there are. */
const array16Tag = 0xdc;
/** How msgpack writes whole numbers that do not fit into one byte: the first byte, and how many there are with it. */
const numberBytes: ReadonlyMap<number, number> = new Map([
  [0xcc, 2],
  [0xcd, 3],
  [0xce, 5],
  [0xcf, 9],
  [0xcb, 9],
]);

/**
 * The bytes of a proposal; the same in every retry. Commands carry outside input, and a committed entry that does not decode
 * would stop every node. So the bytes are read back here, by the decoder that the nodes use.
 * @throws {DepositoError} `invalid-request`, when a field or the whole is beyond the codec's limits.
 */
export function encodeProposal(proposal: Proposal): Uint8Array {
  const fields = proposalFields(proposal);
  const bytes = encodeFields(fields);
  if (bytes.length > maxProposalBytes) throw tooLarge(bytes.length, maxProposalBytes);
  requireDecodable(fields, bytes, proposalOf);
  return bytes;
}

/** The bytes of a proposal whose command has passed `encodeProposal`, under another id or basis. */
export function reencodeProposal(proposal: Proposal): Uint8Array {
  return encodeFields(proposalFields(proposal));
}

/**
 * The encoded size of a command that is to join a batch. It is checked by itself, so that it cannot fail the others.
 * @throws {DepositoError} `invalid-request`, as `encodeProposal`
 */
export function checkedCommandBytes(command: Command, maxBytes: number): number {
  const fields = commandFields(command);
  const bytes = encodeFields(fields);
  if (bytes.length > maxBytes) throw tooLarge(bytes.length, maxBytes);
  requireDecodable(fields, bytes, (read) => commandOf(command.type, read));
  return bytes.length;
}

function proposalFields({ id, basis, command }: Proposal): Fields {
  return [uuidField(id), basis, commandTypes.indexOf(command.type), ...commandFields(command)];
}

function requireDecodable(fields: Fields, bytes: Uint8Array, parse: (fields: Fields) => unknown): void {
  // The encoder would silently replace an unpaired surrogate.
  if (!isWellFormed(fields))
    throw new DepositoError("invalid-request", "a text has an unpaired surrogate: send it as valid Unicode");
  try {
    decodeFields(bytes, "invalid-request", "a command", parse);
  } catch (error) {
    if (!hasCode(error, "invalid-request") || !(error.cause instanceof Error)) throw error;
    throw new DepositoError("invalid-request", `this change cannot be stored: ${error.cause.message}`);
  }
}

function isWellFormed(value: unknown): boolean {
  if (typeof value === "string") return value.isWellFormed();
  return !Array.isArray(value) || value.every(isWellFormed);
}

function tooLarge(sizeBytes: number, maxBytes: number): DepositoError {
  const limit = `this change takes ${sizeBytes} bytes, and the limit is ${maxBytes}`;
  return new DepositoError("invalid-request", `${limit}: send fewer or shorter conditions and metadata`);
}

/** @throws {DepositoError} `invalid-request`, when the bytes are not exactly one proposal. */
export function decodeProposal(bytes: Uint8Array): Proposal {
  return decodeFields(bytes, "invalid-request", "a proposal", proposalOf);
}

/** Reads the fields of `encodeProposal`; throws `Malformed` on anything else. */
export function proposalOf([id, basis, type, ...rest]: Fields): Proposal {
  return { id: idOf(id), basis: logIndexOf(basis), command: commandOf(choiceOf(type, commandTypes), rest) };
}

/**
 * Whether the proposal may change the members, or influence such a change or the reading of later entries. Decided by
 * its first bytes, because every entry is checked. Also true for bytes that `encodeProposal` never writes.
 */
export function mayChangeMembers(bytes: Uint8Array): boolean {
  const idOffset = bytes[0] === array16Tag ? 3 : 1;
  const basisOffset = idOffset + idBytes;
  const basis = bytes[basisOffset] ?? 0;
  const basisBytes = basis < 0x80 ? 1 : numberBytes.get(basis);
  const type = bytes[basisOffset + (basisBytes ?? bytes.length)];
  const isAsEncoded = bytes[idOffset] === 0xc4 && bytes[idOffset + 1] === 16 && type !== undefined && type < 0x80;
  if (!isAsEncoded || commandTypes[type] === undefined) return true;
  return membershipTypes.includes(type);
}

/** What is wrong with proposals of a peer: an entry that does not decode could never be applied, by any node. */
export function validateProposals(proposals: readonly Uint8Array[]): string | undefined {
  try {
    for (const proposal of proposals) decodeProposal(proposal);
    return undefined;
  } catch (error) {
    if (!hasCode(error, "invalid-request")) throw error;
    return error.message;
  }
}
