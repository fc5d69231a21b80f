/**
 * Encodes and decodes the catalog's list of cluster members, and the `MemberInfo` with which a node describes itself in
 * commands.
 */
import {
  addressOf,
  booleanOf,
  choiceOf,
  decodeFields,
  distinctOf,
  encodeFields,
  type Fields,
  fieldsOf,
  idOf,
  logIndexOf,
  nodeIdOf,
  stagedOf,
  textOf,
  uuidField,
} from "../codec/fields.ts";
import type { MemberInfo, MemberRecord, MemberRole, MemberState } from "../model/types.ts";

const roles: readonly MemberRole[] = ["voter", "storage"];
const states: readonly MemberState[] = ["member", "draining", "leaving", "lost"];

export function encodeMembers(members: readonly MemberRecord[]): Uint8Array {
  return encodeFields(
    members.map((member) => {
      const { state, away, life, collectionFence } = member;
      return [memberInfoFields(member), states.indexOf(state), away, life, collectionFence];
    }),
  );
}

/** @throws {DepositoError} `catalog-damaged` */
export function decodeMembers(value: Uint8Array): readonly MemberRecord[] {
  return decodeFields(value, "catalog-damaged", "the list of members", (fields) =>
    distinctOf(fields, memberOf, ({ id }) => id),
  );
}

export function memberInfoFields({ id, incarnation, role, zone, api, peer }: MemberInfo): Fields {
  return [id, uuidField(incarnation), roles.indexOf(role), zone, api.host, api.port, peer.host, peer.port];
}

export function memberInfoOf(value: unknown): MemberInfo {
  const [id, incarnation, role, zone, apiHost, apiPort, peerHost, peerPort] = fieldsOf(value, 8);
  return {
    id: nodeIdOf(id),
    incarnation: idOf(incarnation),
    role: choiceOf(role, roles),
    zone: textOf(zone, 255),
    api: addressOf(apiHost, apiPort),
    peer: addressOf(peerHost, peerPort),
  };
}

function memberOf(value: unknown): MemberRecord {
  const [info, state, away, life, collectionFence] = fieldsOf(value, 5);
  return {
    ...memberInfoOf(info),
    state: choiceOf(state, states),
    away: booleanOf(away),
    life: logIndexOf(life),
    collectionFence: stagedOf(collectionFence),
  };
}
