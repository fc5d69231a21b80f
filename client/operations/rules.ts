import type { Abortable, Connection } from "../connection/connection.ts";
import { allRules, folderRules, rulesPlan } from "../connection/response-checks.ts";
import type { FolderRulesJson, RulesEdit, RulesPlanJson } from "../rules-wire.ts";

/** What the client's folders do with the files in them. Needs the client's own secret. */
export class Rules {
  readonly #connection: Connection;

  /** @internal */
  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** Every folder that has rules. */
  async list(options: Abortable = {}): Promise<readonly FolderRulesJson[]> {
    return (await this.#connection.requestJson({ method: "GET", path: "/v1/rules", ...options }, allRules)).folders;
  }

  /**
   * Changes the rules of a folder: `{ folder: "logs/", deleteAfterDays: 30 }`. What is left out stays, and null removes
   * a rule.
   */
  set(edit: RulesEdit, options: Abortable = {}): Promise<FolderRulesJson> {
    const request = { method: "PATCH", path: "/v1/rules", json: edit, isChange: true, ...options };
    return this.#connection.requestJson(request, folderRules);
  }

  /** What a change would bring about now; changes nothing. */
  plan(edit: RulesEdit, options: Abortable = {}): Promise<RulesPlanJson> {
    return this.#connection.requestJson(
      { method: "PATCH", path: "/v1/rules?dryRun=true", json: edit, ...options },
      rulesPlan,
    );
  }
}
