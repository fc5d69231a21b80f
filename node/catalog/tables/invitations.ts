/** The catalog's one row of used invitations. An invitation that has not been used is stored nowhere. */

import type { NodeId } from "../../base/ids.ts";
import { decodeFields, encodeFields, textOf } from "../codec/fields.ts";
import { type Field, integer, node, repeated, rowOf, verbatim } from "../codec/layouts.ts";
import type { CatalogView, WallMs } from "../model/types.ts";
import { invitationsKey } from "./keys.ts";

/** An attempt to use an invitation. */
export interface InvitationUse {
  readonly invitation: string;
  readonly expiresAt: WallMs;
  /** The random id of the joining machine's attempt. */
  readonly joiner: string;
}

export interface UsedInvitations {
  /** The latest expiry among the entries that were dropped. Whatever expires by then may have been used. */
  readonly droppedThrough: WallMs;
  /** The number in the last node id that was handed out. */
  readonly lastNumber: number;
  readonly used: readonly (InvitationUse & { readonly node: NodeId })[];
}

const shortText = verbatim((value) => textOf(value, 64));
export const invitationUseFields = { invitation: shortText, expiresAt: integer, joiner: shortText };
const row: Field<UsedInvitations> = rowOf({
  droppedThrough: integer,
  lastNumber: integer,
  used: repeated(rowOf<UsedInvitations["used"][number]>({ ...invitationUseFields, node })),
});

export function readUsedInvitations(view: CatalogView): UsedInvitations {
  const value = view.get(invitationsKey);
  if (value === undefined) return { droppedThrough: 0, lastNumber: 0, used: [] };
  return decodeFields(value, "catalog-damaged", "used invitations", ([fields]) => row.read(fields));
}

export function encodeUsedInvitations(invitations: UsedInvitations): Uint8Array {
  return encodeFields([row.write(invitations)]);
}
