/**
 * Encodes and decodes proposals, both for forwarding to the leader and for the Raft log:
 * `[id, basis, command, …its fields]`. Proposals arrive from peers, so decoding validates every field.
 */

import { DepositoError, hasCode } from "../../base/errors.ts";
import { choiceOf, decodeFields, encodeFields, type Fields, idOf, logIndexOf, uuidField } from "../codec/fields.ts";
import { maxProposalBytes } from "../model/limits.ts";
import { commandFields, commandOf, commandTypes } from "./command-layouts.ts";
import type { Command, Proposal } from "./command-types.ts";

// `drain-member` is included because a node may be removed only if other nodes accept replicas, and `set-member`
// because it may be removed only if others can vote. `raise-level` is included because this build may be unable to
// decode the entries that follow it.
const membershipTypes = (
  ["add-member", "remove-member", "forget-member", "drain-member", "set-member", "raise-level"] as const
).map((type) => commandTypes.indexOf(type));
/** The 16 bytes of the id plus their two-byte msgpack header. */
const idBytes = 18;
/** The msgpack tag of an array with more than 15 elements. A two-byte length follows it. */
const array16Tag = 0xdc;
/** For integers that do not fit in one byte: maps the msgpack tag to the encoded size, including the tag. */
const numberBytes: ReadonlyMap<number, number> = new Map([
  [0xcc, 2],
  [0xcd, 3],
  [0xce, 5],
  [0xcf, 9],
  [0xcb, 9],
]);

/**
 * Encodes a proposal; every retry yields the same bytes. Commands carry external input, and a committed entry that does
 * not decode would stop every node. The bytes are therefore verified here with the decoder that the nodes use.
 * @throws {DepositoError} `invalid-request` if a field or the whole proposal exceeds the codec's limits.
 */
export function encodeProposal(proposal: Proposal): Uint8Array {
  const fields = proposalFields(proposal);
  const bytes = encodeFields(fields);
  if (bytes.length > maxProposalBytes) throw tooLarge(bytes.length, maxProposalBytes);
  requireDecodable(fields, bytes, proposalOf);
  return bytes;
}

/**
 * Encodes a proposal with a new id or basis, without validation. Its command must already have passed `encodeProposal`.
 */
export function reencodeProposal(proposal: Proposal): Uint8Array {
  return encodeFields(proposalFields(proposal));
}

/**
 * Validates a command that will join a batch, and returns its encoded size. Validating it separately keeps an invalid
 * command from failing the whole batch.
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
  return commandFields(command).toSpliced(0, 0, uuidField(id), basis, commandTypes.indexOf(command.type));
}

function requireDecodable(fields: Fields, bytes: Uint8Array, parse: (fields: Fields) => unknown): void {
  // The encoder would silently replace an unpaired surrogate.
  if (!isWellFormed(fields))
    throw new DepositoError("invalid-request", "a string contains an unpaired surrogate: send it as valid Unicode");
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
  const limit = `this change needs ${sizeBytes} bytes, but the limit is ${maxBytes}`;
  return new DepositoError("invalid-request", `${limit}: send fewer or shorter conditions and metadata`);
}

/** @throws {DepositoError} `invalid-request`, when the bytes are not exactly one proposal. */
export function decodeProposal(bytes: Uint8Array): Proposal {
  return decodeFields(bytes, "invalid-request", "a proposal", proposalOf);
}

/** Reads the fields of `encodeProposal`; throws `Malformed` on anything else. */
export function proposalOf(fields: Fields): Proposal {
  const { 0: id, 1: basis, 2: type } = fields;
  return { id: idOf(id), basis: logIndexOf(basis), command: commandOf(choiceOf(type, commandTypes), fields.slice(3)) };
}

/**
 * Whether the proposal may change the members, influence such a change, or affect how later entries are decoded. Only
 * the first bytes are inspected, because this runs for every entry. Also true for bytes that `encodeProposal` never
 * writes.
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

/**
 * Validates a peer's proposals and returns the first error message, or undefined if all are valid. No node could ever
 * apply an entry that does not decode.
 */
export function validateProposals(proposals: readonly Uint8Array[]): string | undefined {
  try {
    for (const proposal of proposals) decodeProposal(proposal);
    return undefined;
  } catch (error) {
    if (!hasCode(error, "invalid-request")) throw error;
    return error.message;
  }
}
