/**
 * Implements `client.rules`: reads and changes folder rules, such as the default replica count, expiry and version
 * retention.
 */

import type { Abortable, Connection } from "../connection/connection.ts";
import { queryOf } from "../connection/paging.ts";
import { allRules, folderRules, rulesMoved, rulesPlan } from "../connection/response-checks.ts";
import type { FoldersQuery } from "../wire/list-page.ts";
import type { RemoteNames } from "../wire/remotes.ts";
import type {
  AllRules,
  FolderRulesJson,
  RulesEdit,
  RulesMovedJson,
  RulesPlanJson,
  RulesSummary,
} from "../wire/rules.ts";

/** Why a renamed folder's old name still has rules. */
export type RulesStayReason = NonNullable<RulesMovedJson["reason"]>;

export type RulesOverview = Omit<AllRules, "buckets">;

export type RulesMoved = RulesMovedJson;

/** The rules of the client's folders. A restricted key can read those that reach its folders, and change none. */
export class Rules {
  readonly #connection: Connection;

  /** @internal */
  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** Lists every folder that has rules. */
  async list(options: Abortable = {}): Promise<readonly FolderRulesJson[]> {
    return (await this.#read(options)).folders;
  }

  /**
   * Like `list`, with each folder's `lock`, `versioned`, `filtered` and other period, the replica count that applies without a rule,
   * and whether this key may change rules. With `limit`, it returns one page and its `next`.
   */
  async overview(options: FoldersQuery & Abortable = {}): Promise<RulesOverview> {
    const { folders, buckets, ...rest } = await this.#read(options);
    const byFolder = new Map(buckets.map((bucket) => [bucket.folder, bucket]));
    return { folders: folders.map((rules) => ({ ...rules, ...byFolder.get(rules.folder) })), ...rest };
  }

  #read({ folder, search, after, limit, signal }: FoldersQuery & Abortable): Promise<AllRules> {
    const path = `/v1/rules${queryOf({ folder, search, after, limit })}`;
    return this.#connection.requestJson({ method: "GET", path, signal }, allRules);
  }

  /** The periods in force in a folder, each with whatever deletes earlier there. */
  summary(folder: string, { signal }: Abortable = {}): Promise<RulesSummary> {
    const request = { method: "GET", path: `/v1/rule-summary?folder=${encodeURIComponent(folder || "/")}`, signal };
    return this.#connection.requestJson<RulesSummary>(request, {});
  }

  /** Lists the names that a rule's `remote` can have. */
  async remotes(options: Abortable = {}): Promise<readonly string[]> {
    const request = { method: "GET", path: "/v1/remotes", ...options };
    const { remotes } = await this.#connection.requestJson<RemoteNames>(request, { remotes: "list" });
    return remotes.map(({ name }) => name);
  }

  /**
   * Changes the rules of a folder: `{ folder: "logs/", deleteAfterDays: 30 }`. Omitted rules stay unchanged, and null
   * removes a rule.
   */
  set(edit: RulesEdit, options: Abortable = {}): Promise<FolderRulesJson> {
    const request = { method: "PATCH", path: "/v1/rules", json: edit, isChange: true, ...options };
    return this.#connection.requestJson(request, folderRules);
  }

  /**
   * Takes the rules of a folder and its subfolders to the folder's new name. Call it before moving the files, which
   * copies the rules. If `reason` is `source-has-files`, call it again afterwards, which removes them from `from`.
   */
  async move(
    from: string,
    to: string,
    { dryRun = false, signal }: Abortable & { readonly dryRun?: boolean | undefined } = {},
  ): Promise<RulesMoved> {
    const path = `/v1/rule-moves${dryRun ? "?dryRun=true" : ""}`;
    const request = { method: "POST", path, json: { from, to }, isChange: !dryRun, signal };
    return await this.#connection.requestJson(request, rulesMoved);
  }

  /** A dry run of `set`: reports the effect that the change would have now. */
  plan(edit: RulesEdit, options: Abortable = {}): Promise<RulesPlanJson> {
    return this.#connection.requestJson(
      { method: "PATCH", path: "/v1/rules?dryRun=true", json: edit, ...options },
      rulesPlan,
    );
  }
}
