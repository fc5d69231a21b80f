/** The requests and responses of `/v1/users`, `/v1/groups` and `PUT /v1/password`. */

import { z } from "zod";
import { lastUsedAt, time } from "../wire.ts";
import { maxNamesInPage, nextPage, pageQuery } from "./list-page.ts";
import { givenRight, right, rightExceptions, rights } from "./right.ts";

const maxRights = 100;
const maxPolicies = 10;

const name = z.string().meta({
  description:
    "The user signs in with it, and it is the S3 access key id: 3 to 128 ASCII characters without spaces or any of `: / , =`, not a UUID, and unique in the cluster",
  example: "ana",
});
const password = z.string().meta({ description: "8 to 200 bytes. It is also the S3 secret key", format: "password" });
const admin = z.boolean().meta({
  description:
    "Whether the user is an administrator, who has full access. In the root key's client, an administrator is also an operator, and only an operator can make, change or remove one",
});
const givenRights = z
  .array(givenRight)
  .max(maxRights)
  .readonly()
  .meta({ description: "The prefixes can have 8,192 bytes together" });
const givenPolicies = z
  .array(z.string())
  .max(maxPolicies)
  .readonly()
  .meta({ description: "The names of the policies to attach, such as `readonly`" });

export const user = z
  .object({
    name,
    rights: rights.meta({ description: "The user's own rights" }),
    policies: z.array(z.string()).readonly().meta({ description: "The names of the attached policies" }),
    groups: z.array(z.string()).readonly().optional().meta({ description: "The names of the user's groups, if any" }),
    person: z.object({ displayName: z.string(), issuer: z.string(), subject: z.string() }).optional().meta({
      description:
        "Set for a person from the identity provider. `name` is then a generated id, and `displayName` need not be unique. Only `admin`, `disabled`, `signOut` and `removeKeys` apply",
    }),
    effectiveRights: rights.meta({
      description:
        "The user's own rights and those of its policies and groups. Empty while one of its groups is disabled",
    }),
    exceptions: rightExceptions,
    disabled: z.boolean().meta({ description: "If true, the user's credentials are refused as if they were unknown" }),
    admin: admin.optional(),
    adminThrough: z.array(z.string()).readonly().optional().meta({
      description:
        "For an administrator from MinIO: the groups that give `consoleAdmin`. The user is demoted when none is left",
    }),
    lastingKeys: z.array(z.string()).readonly().optional().meta({
      description:
        "The ids of the keys that the user made and that do not end with the user, if any. Omitted in listings, and for callers without full access",
    }),
    hasPublishedPassword: z.boolean().meta({
      description: "True if the password is a well-known default. The user has no rights until it is replaced",
    }),
    createdAt: time,
    lastUsedAt,
  })
  .meta({ id: "User" });
export type User = z.infer<typeof user>;

/** The query of `GET /v1/users`. */
export const usersQuery = pageQuery.extend({
  group: z.string().optional().meta({ description: "Only the members of this group" }),
  policy: z.string().optional().meta({ description: "Only the users to whom this policy is attached directly" }),
});

/** The response to `GET /v1/users`. */
export const userList = z
  .object({
    users: z.array(user),
    next: z
      .string()
      .optional()
      .meta({ description: "Set if more users follow. A page ends when their rights fill it" }),
  })
  .meta({ id: "Users" });
export type UserList = z.infer<typeof userList>;

/** The body of `POST /v1/users`. */
export const newUser = z
  .strictObject({
    name,
    password,
    rights: givenRights.optional(),
    policies: givenPolicies.optional(),
    admin: admin.optional(),
  })
  .meta({ id: "NewUser" });
export type NewUser = z.infer<typeof newUser>;

/** The body of `PATCH /v1/users/{name}`. Omitted fields are unchanged, and a list replaces the previous one. */
export const userEdit = z
  .strictObject({
    password,
    rights: givenRights,
    disabled: z.boolean(),
    admin,
    signOut: z.boolean().meta({
      description: "If true, ends the user's sessions, temporary keys and share links. Service accounts stay",
    }),
    removeKeys: z.boolean().meta({
      description:
        "Whether to remove the user's `lastingKeys`, with their service accounts. Without this field, disabling or demoting a user who has such keys needs consent",
    }),
    policies: givenPolicies,
    attach: givenPolicies,
    detach: givenPolicies.meta({ description: "The names of the policies to detach" }),
    ifRights: z.array(right).max(maxRights).readonly().meta({
      description: "The `rights` that were read. If the user has others, the answer is `precondition-failed`",
    }),
    ifPolicies: givenPolicies.meta({ description: "The same precondition for `policies`" }),
  })
  .partial()
  .meta({ id: "UserEdit" });
export type UserEdit = z.infer<typeof userEdit>;

/** The body of `PUT /v1/password`. */
export const passwordChange = z
  .strictObject({ current: z.string().meta({ description: "The password until now", format: "password" }), password })
  .meta({ id: "PasswordChange" });
export type PasswordChange = z.infer<typeof passwordChange>;

const maxMembers = 1000;

const groupName = z.string().meta({ description: "1 to 128 characters without commas or slashes", example: "staff" });
const givenMembers = z.array(z.string()).max(maxMembers).readonly().meta({ description: "The names of users" });
const disabled = z.boolean().meta({ description: "If true, the members have no rights at all, not even their own" });

export const group = z
  .object({
    name: groupName,
    members: z
      .array(z.string())
      .readonly()
      .meta({
        description: `The names of the users in the group. With \`limit\`, only the first ${maxNamesInPage}`,
      }),
    memberCount: z.int().optional().meta({ description: "How many members the group has. Set only with `limit`" }),
    policies: z.array(z.string()).readonly().meta({ description: "The names of the policies that each member gets" }),
    disabled,
  })
  .meta({ id: "Group" });
export type Group = z.infer<typeof group>;

/** The response to `GET /v1/groups`. */
export const groupList = z.object({ groups: z.array(group), next: nextPage }).meta({ id: "Groups" });
export type GroupList = z.infer<typeof groupList>;

/** The body of `POST /v1/groups`. */
export const newGroup = z
  .strictObject({ name: groupName, members: givenMembers.optional(), policies: givenPolicies.optional() })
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
