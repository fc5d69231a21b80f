/**
 * Implements `client.rules`: reads and changes folder rules, such as the default replica count, expiry and version
 * retention.
 */

import type { Abortable, Connection } from "../connection/connection.ts";
import { allRules, folderRules, rulesPlan } from "../connection/response-checks.ts";
import type { RemoteNames } from "../remotes-wire.ts";
import type { AllRules, FolderRulesJson, RulesEdit, RulesPlanJson } from "../rules-wire.ts";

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
   * Like `list`, with each folder's `lock` and `versioned`, the replica count that applies without a rule, and whether
   * this key may change rules.
   */
  async overview(options: Abortable = {}): Promise<Omit<AllRules, "buckets">> {
    const { folders, buckets = [], ...rest } = await this.#read(options);
    const byFolder = new Map(buckets.map((bucket) => [bucket.folder, bucket]));
    return { folders: folders.map((rules) => ({ ...rules, ...byFolder.get(rules.folder) })), ...rest };
  }

  #read(options: Abortable): Promise<AllRules> {
    return this.#connection.requestJson({ method: "GET", path: "/v1/rules", ...options }, allRules);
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

  /** A dry run of `set`: reports the effect that the change would have now. */
  plan(edit: RulesEdit, options: Abortable = {}): Promise<RulesPlanJson> {
    return this.#connection.requestJson(
      { method: "PATCH", path: "/v1/rules?dryRun=true", json: edit, ...options },
      rulesPlan,
    );
  }
}
