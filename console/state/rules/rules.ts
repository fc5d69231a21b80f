/** The console's copy of the client's folder rules, and the calls that read and change them. */

import { effect, signal } from "@preact/signals";
import type { RulesEdit } from "../../../client/index.ts";
import { refreshed, rulesAround } from "../../../client/operations/lists.ts";
import type { RulesOverview } from "../../../client/operations/rules.ts";
import { readPublicFolders } from "../files/public-folders.ts";
import { client, owner } from "../session.ts";

/** The rules that `readRules` has found. Undefined before its first answer. */
export const rules = signal<RulesOverview | undefined>(undefined);

// The next client that signs in must not see the previous client's rules.
effect(() => {
  void owner.value;
  rules.value = undefined;
});

/** Reads the rules that reach `names`. Those of other top-level folders stay as they were read last. */
export async function readRules(names: readonly string[], signal?: AbortSignal): Promise<RulesOverview | undefined> {
  const [id, api] = [owner.peek(), client.peek()];
  const loaded = api && (await rulesAround(api, names, { signal }));
  if (owner.peek() === id)
    rules.value = loaded && { ...loaded, folders: refreshed(rules.peek()?.folders, names, loaded.folders) };
  return loaded;
}

/** Loads the rules and the public folders that reach `names`. */
export async function readSettings(names: readonly string[], signal?: AbortSignal): Promise<void> {
  await readRules(names, signal);
  await readPublicFolders(names, signal);
}

export async function changeRules(edit: RulesEdit): Promise<void> {
  await client.peek()?.rules.set(edit);
  await readSettings([edit.folder]);
}
