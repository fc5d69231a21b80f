/** Puts the rights of a user, key or policy into words. */

import type { Action, Right } from "../../client/base/rights.ts";
import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import type { User } from "../../client/index.ts";
import type { Policy } from "../../client/policy-wire.ts";
import type { RightExceptions } from "../../client/right-wire.ts";
import { folderText, levelOf, rightsOf, rowsOfFolders } from "../state/access/rights-draft.ts";
import { text } from "../text/text.ts";

interface RightsListProps {
  readonly rights: readonly Right[];
  readonly exceptions?: RightExceptions | undefined;
}

export function RightsList({ rights, exceptions }: RightsListProps) {
  const { users, policies } = text.value.access;
  if (rights.length === 0 && exceptions === undefined) return <span class="dim">{users.noRights}</span>;
  const items = (list: readonly Right[] | undefined, describe: typeof actionsText, lead = "") =>
    list?.map(({ prefix, actions }, index) => (
      <li key={index}>
        {lead}
        <bdi>{scopeText(prefix)}</bdi>: {describe(actions)}
      </li>
    ));
  const except = rights.length === 0 ? "" : `${policies.except} `;
  return (
    <ul class="rights">
      {items(rights, actionsText)}
      {items(
        exceptions?.denied,
        (actions) => (levelOf(actions) === "full" ? policies.levels.none : policies.denied(actionNames(actions))),
        except,
      )}
      {items(exceptions?.limited, (actions) => policies.limited(actionNames(actions)))}
    </ul>
  );
}

/** A published password suspends the rights. They are listed nevertheless, because a new password puts them in force. */
export function UserRights({ user }: { readonly user: User }) {
  const { policies, groups } = user;
  const rights = user.hasPublishedPassword ? user.rights : user.effectiveRights;
  return (
    <>
      {(rights.length > 0 || policies.length === 0) && <RightsList rights={rights} exceptions={user.exceptions} />}
      {policies.length > 0 && (
        <small>{text.value.access.users.withPolicies(escapeUnprintable(policies.join(", ")))}</small>
      )}
      {groups !== undefined && <small>{text.value.access.groups.memberOf(escapeUnprintable(groups.join(", ")))}</small>}
    </>
  );
}

/** The folders also name the denials that override only other policies. */
export function PolicyRights({ policy }: { readonly policy: Policy }) {
  if (policy.folders === undefined || policy.translated) return <RightsList {...policy} />;
  return <RightsList rights={rightsOf(rowsOfFolders(policy.folders))} />;
}

export function scopeText(prefix: string): string {
  return prefix === "" ? text.value.access.allFiles : escapeUnprintable(folderText(prefix));
}

/** Actions that are no level, as from a policy, are named one by one. */
export function actionsText(actions: readonly Action[]): string {
  const { rights, users, policies } = text.value.access;
  const level = levelOf(actions);
  return level === undefined ? actionNames(actions) : { ...rights, ...policies.levels, full: users.full }[level];
}

function actionNames(actions: readonly Action[]): string {
  return actions.map((action) => text.value.access.users.actions[action]).join(", ");
}
