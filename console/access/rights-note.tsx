/** Tells a user or a restricted key why files or actions are missing. */

import { mayEverything, ownRights } from "../state/access/own-key.ts";
import { account } from "../state/session.ts";
import { text } from "../text/text.ts";
import { actionsText, scopeText } from "./rights-list.tsx";

/** The note has one line or two. The Access page lists all rights. */
const maxNamed = 3;

export function RightsNote() {
  const rights = ownRights.value;
  const hasExceptions = account.value?.exceptions !== undefined;
  if (rights === undefined || (mayEverything.value && !hasExceptions)) return null;
  const { users: strings, policies } = text.value.access;
  const named = rights
    .slice(0, maxNamed)
    .map(({ prefix, actions }) => `${scopeText(prefix)} (${actionsText(actions)})`);
  return (
    <p class="key-note dim">
      {strings.limitedTo(named.join("; "), rights.length - named.length)}
      {hasExceptions && ` ${policies.hasExceptions}`}
    </p>
  );
}

/** Takes the place of the pages that show files. */
export function NoRights() {
  const { users: strings } = text.value.access;
  return (
    <section class="need-client">
      <h1>{strings.noRightsTitle}</h1>
      <p>{strings.noRightsDetail}</p>
    </section>
  );
}
