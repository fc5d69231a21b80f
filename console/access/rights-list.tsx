/** Puts the rights of a user or key into words. */

import type { Action, Right } from "../../client/base/rights.ts";
import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import type { User } from "../../client/index.ts";
import { folderText, presetOf } from "../state/access/rights-draft.ts";
import { text } from "../text/text.ts";

export function RightsList({ rights }: { readonly rights: readonly Right[] }) {
  if (rights.length === 0) return <span class="dim">{text.value.access.users.noRights}</span>;
  return (
    <ul class="rights">
      {rights.map(({ prefix, actions }, index) => (
        <li key={index}>
          <bdi>{scopeText(prefix)}</bdi>: {actionsText(actions)}
        </li>
      ))}
    </ul>
  );
}

/** A published password suspends the rights. They are listed nevertheless, because a new password puts them in force. */
export function UserRights({ user }: { readonly user: User }) {
  const { policies, groups } = user;
  const rights = user.hasPublishedPassword ? user.rights : user.effectiveRights;
  return (
    <>
      {(rights.length > 0 || policies.length === 0) && <RightsList rights={rights} />}
      {policies.length > 0 && (
        <small>{text.value.access.users.withPolicies(escapeUnprintable(policies.join(", ")))}</small>
      )}
      {groups !== undefined && <small>{text.value.access.groups.memberOf(escapeUnprintable(groups.join(", ")))}</small>}
    </>
  );
}

export function scopeText(prefix: string): string {
  return prefix === "" ? text.value.access.allFiles : escapeUnprintable(folderText(prefix));
}

/** Actions that are no preset, as from a policy, are named one by one. */
export function actionsText(actions: readonly Action[]): string {
  const { rights, users } = text.value.access;
  const preset = presetOf(actions);
  if (preset === undefined) return actions.map((action) => users.actions[action]).join(", ");
  return preset === "full" ? users.full : rights[preset];
}
