/** Encodes, decodes and queries a Raft configuration: the voters and learners of the Raft group. */

import { type NodeId, parseNodeId } from "../base/ids.ts";
import { invariant } from "../base/invariant.ts";
import type { Configuration } from "./types.ts";

const fields = ["voters", "outgoing", "learners", "learnersNext"] as const;

/** Encodes a configuration as the payload of its log entry: UTF-8 JSON, with members in the given order. */
export function encodeConfiguration(configuration: Configuration): Uint8Array {
  const { voters, outgoing, learners, learnersNext } = configuration;
  return new TextEncoder().encode(JSON.stringify({ voters, outgoing, learners, learnersNext }));
}

/**
 * Decodes the payload of a configuration entry. The log has already verified its checksum.
 * @throws {InvariantError} if the bytes are not a valid configuration.
 */
export function decodeConfiguration(data: Uint8Array): Configuration {
  const text = new TextDecoder().decode(data);
  const parsed = JSON.parse(text) as Partial<Record<string, unknown>>;
  const [voters, outgoing, learners, learnersNext] = fields.map((field) => decodeMembers(parsed[field], text));
  invariant(voters !== undefined && voters.length > 0, () => `a configuration without voters: ${text}`);
  invariant(outgoing !== undefined && learners !== undefined && learnersNext !== undefined, () => text);
  return { voters, outgoing, learners, learnersNext };
}

function decodeMembers(value: unknown, text: string): readonly NodeId[] {
  invariant(Array.isArray(value), () => `not a configuration: ${text}`);
  const members = value.map((each) => {
    const id = typeof each === "string" ? parseNodeId(each) : undefined;
    invariant(id !== undefined, () => `not a member: ${String(each)}`);
    return id;
  });
  invariant(new Set(members).size === members.length, () => `duplicate member in configuration: ${text}`);
  return members;
}

/** Whether `node` votes in the incoming or the outgoing majority. */
export function isVoter(configuration: Configuration, node: NodeId): boolean {
  return configuration.voters.includes(node) || configuration.outgoing.includes(node);
}

/** Whether the configuration is joint, so that decisions need two majorities. */
export function isJoint(configuration: Configuration): boolean {
  return configuration.outgoing.length > 0;
}

/** All nodes that the leader replicates to, without duplicates, learners last. */
export function membersOf(configuration: Configuration): readonly NodeId[] {
  const { voters, outgoing, learners, learnersNext } = configuration;
  return [...new Set([...voters, ...outgoing, ...learners, ...learnersNext])];
}

/** All incoming and outgoing voters, without duplicates. */
export function votersOf(configuration: Configuration): readonly NodeId[] {
  const { voters, outgoing } = configuration;
  return outgoing.length === 0 ? voters : [...new Set([...voters, ...outgoing])];
}

/** Whether `node` is the only voter, in which case no other node has to persist its term. */
export function isSoleVoter(configuration: Configuration, node: NodeId): boolean {
  const isNode = (voter: NodeId): boolean => voter === node;
  return configuration.voters.every(isNode) && configuration.outgoing.every(isNode);
}
