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
  flagOf,
  idOf,
  logIndexOf,
  nodeIdOf,
  textOf,
  uuidField,
  writeSequenceOf,
} from "../codec/fields.ts";
import { fieldsWithExtrasOf, OptionalFields } from "../codec/optional-fields.ts";
import { featureLevels } from "../model/level.ts";
import type { MemberInfo, MemberRecord, MemberRole, MemberState } from "../model/types.ts";

const roles: readonly MemberRole[] = ["voter", "storage"];
const states: readonly MemberState[] = ["member", "draining", "leaving", "lost"];
const extras = new OptionalFields<Pick<MemberInfo, "machine" | "isAutomatic" | "isStarting">>({
  machine: {
    number: 1,
    level: featureLevels.memberSettings,
    write: (value) => value,
    read: (value) => textOf(value, 255),
  },
  isAutomatic: { number: 2, level: featureLevels.memberSettings, write: (value) => value, read: flagOf },
  isStarting: { number: 3, level: featureLevels.invitations, write: (value) => value, read: flagOf },
});

export function encodeMembers(members: readonly MemberRecord[]): Uint8Array {
  return encodeFields(
    members.map((member) => {
      const { state, away, membershipEpoch, collectionFence } = member;
      return [memberInfoFields(member), states.indexOf(state), away, membershipEpoch, collectionFence];
    }),
  );
}

/** @throws {DepositoError} `catalog-damaged` */
export function decodeMembers(value: Uint8Array): readonly MemberRecord[] {
  return decodeFields(value, "catalog-damaged", "the list of members", (fields) =>
    distinctOf(fields, memberOf, ({ id }) => id),
  );
}

/** The lowest cluster level that can store this description. */
export function levelOfMember(member: MemberInfo): number {
  return extras.levelOf(member);
}

export function memberInfoFields(member: MemberInfo): Fields {
  const { id, incarnation, role, zone, api, peer } = member;
  const required = [id, uuidField(incarnation), roles.indexOf(role), zone, api.host, api.port, peer.host, peer.port];
  return extras.appendTo(required, member);
}

export function memberInfoOf(value: unknown): MemberInfo {
  const [id, incarnation, role, zone, apiHost, apiPort, peerHost, peerPort, optional] = fieldsWithExtrasOf(value, 8);
  return extras.readTrailing(optional, {
    id: nodeIdOf(id),
    incarnation: idOf(incarnation),
    role: choiceOf(role, roles),
    zone: textOf(zone, 255),
    api: addressOf(apiHost, apiPort),
    peer: addressOf(peerHost, peerPort),
  });
}

function memberOf(value: unknown): MemberRecord {
  const [info, state, away, membershipEpoch, collectionFence] = fieldsOf(value, 5);
  return {
    ...memberInfoOf(info),
    state: choiceOf(state, states),
    away: booleanOf(away),
    membershipEpoch: logIndexOf(membershipEpoch),
    collectionFence: writeSequenceOf(collectionFence),
  };
}
