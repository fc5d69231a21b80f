/** What the signed-in user or key may do, so that the console offers only that. The node enforces it in any case. */

import { computed } from "@preact/signals";
import { type Action, actions, allows, presetActions, type Right } from "../../../client/base/rights.ts";
import type { FolderLinkJson } from "../../../client/index.ts";
import { linkFolder, ownLink } from "../guest/link.ts";
import { account } from "../session.ts";

const addOnly: readonly Action[] = ["add"];
const linkActions = computed((): readonly Action[] | undefined => {
  const kind = ownLink.value?.kind;
  return kind && { view: presetActions.read, upload: addOnly }[kind];
});

/** Undefined until the account or the guest's link is read. */
export const ownRights = computed((): readonly Right[] | undefined =>
  linkActions.value === undefined ? account.value?.rights : [{ prefix: linkFolder.value, actions: linkActions.value }],
);

/** Whether the caller may manage keys and users. False until the account is read. */
export const hasFullAccess = computed(() => account.value?.fullAccess === true);

export const hasNoRights = computed(() => ownRights.value?.length === 0);

/** True until the account is read. */
export function may(action: Action, name: string): boolean {
  const rights = ownRights.value;
  return rights === undefined || allows(rights, action, name);
}

/** A link is a key, so only those who make keys make links. False until the account is read. */
export const hasFolderLinks = computed(() => hasFullAccess.value || account.value?.user !== undefined);

/** Whether the caller can make a link of this kind to the folder, and has the rights that its guests need. */
export function mayLink(kind: FolderLinkJson["kind"], folder: string): boolean {
  const needed: readonly Action[] = kind === "view" ? ["list", "get"] : ["add"];
  return hasFolderLinks.value && folder !== "" && needed.every((action) => may(action, folder));
}

/** Whether `may` is true for any name. */
export function mayAnywhere(action: Action): boolean {
  return ownRights.value?.some(({ prefix }) => may(action, prefix)) ?? true;
}

/** Whether a right reaches the trash and the S3 versions of a name, or of something in a folder. */
export function mayReadVersions(name: string): boolean {
  const reaches = ({ prefix, actions: given }: Right) =>
    (name.startsWith(prefix) || prefix.startsWith(name)) &&
    may("list", prefix) &&
    (given.includes("put") || given.includes("delete"));
  return ownRights.value?.some(reaches) ?? true;
}

/** Whether a policy may leave the caller no right in some part of the folder. `may` ignores such exceptions. */
export function mayLackAllRightsIn(folder: string): boolean {
  const { denied = [], limited = [] } = account.value?.exceptions ?? {};
  // A `Deny` with a wildcard in the bucket's name is reported as a limit.
  const exceptions = [...denied, ...limited];
  const inside = exceptions.map(({ prefix }) => prefix).filter((prefix) => prefix.startsWith(folder));
  return [folder, ...inside].some((name) =>
    actions.every((action) => !may(action, name) || allows(exceptions, action, name)),
  );
}
