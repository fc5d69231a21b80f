/** The requests and responses of `/v1/groups`. */

import { z } from "zod";
import { givenPolicies } from "./user-wire.ts";

const maxMembers = 1000;

const name = z.string().meta({ description: "1 to 128 characters without commas or slashes", example: "staff" });
const givenMembers = z.array(z.string()).max(maxMembers).readonly().meta({ description: "The names of users" });
const disabled = z.boolean().meta({ description: "If true, the members have no rights at all, not even their own" });

export const group = z
  .object({
    name,
    members: z.array(z.string()).readonly().meta({ description: "The names of the users in the group" }),
    policies: z.array(z.string()).readonly().meta({ description: "The names of the policies that each member gets" }),
    disabled,
  })
  .meta({ id: "Group" });
export type Group = z.infer<typeof group>;

/** The response to `GET /v1/groups`. */
export const groupList = z.object({ groups: z.array(group) }).meta({ id: "Groups" });
export type GroupList = z.infer<typeof groupList>;

/** The body of `POST /v1/groups`. */
export const newGroup = z
  .strictObject({ name, members: givenMembers.optional(), policies: givenPolicies.optional() })
  .meta({ id: "NewGroup" });
export type NewGroup = z.infer<typeof newGroup>;

/** The body of `PATCH /v1/groups/{name}`. It names changes and no whole lists, so concurrent edits keep each other. */
export const groupEdit = z
  .strictObject({
    addMembers: givenMembers,
    removeMembers: givenMembers,
    attach: givenPolicies,
    detach: givenPolicies.meta({ description: "The names of the policies to detach" }),
    disabled,
  })
  .partial()
  .meta({ id: "GroupEdit" });
export type GroupEdit = z.infer<typeof groupEdit>;
