/**
 * Puts the questions of one request to its principal, with the actions that it declares and the facts that it has.
 *
 * Rights may change while the request runs. So `relyOn` remembers the checks that let the request go ahead, and `follow`
 * repeats them with the new rights. If they still pass, the new rights answer all further questions.
 */

import { isDeepStrictEqual } from "node:util";
import type { Coverage } from "../../base/pattern-set.ts";
import { bucketOf } from "../../catalog/folders/folder.ts";
import type { Action } from "../../catalog/model/rights.ts";
import type { FileAttributes } from "../../catalog/model/types.ts";
import { actionsOfRight, factsOf, type S3Action, versionActionOf } from "./actions.ts";
import type { Decision, Exception, Question, RightName, Statement } from "./decide.ts";
import { type FactSources, factOf, type RequestFacts } from "./facts.ts";
import type { Principal } from "./principal.ts";

/** What a caller can add to a question beyond a right and a name. */
export interface Details {
  /** In place of the action that answers for the right. */
  readonly action?: S3Action | undefined;
  /** The question is about versions, and not only about the current file. */
  readonly isVersion?: boolean | undefined;
  /** The request reads one version by its id, and that is the current one. */
  readonly isCurrent?: boolean | undefined;
  /** By default a name is a prefix if it is empty, or if it ends in `/` and the right is not one to a single file. */
  readonly isPrefix?: boolean | undefined;
  /** What the request would store with the file. */
  readonly attributes?: FileAttributes | undefined;
}

const excepts: Readonly<Partial<Record<RightName, Action>>> = {
  "lock-uploads": "lock",
  "others-uploads": "add",
  "remove-restic-locks": "delete",
  "change-unused-blocks": "configure",
} satisfies Record<Exception, Action>;
const folderRights: ReadonlySet<RightName> = new Set(["list", "bucket", "configure", "change-unused-blocks", "any"]);
const noAction = [undefined] as const;
/** `follow` repeats the checks without a pause, so they are few: this many as they were made, and as many by folder. */
const maxChecks = 256;

/** An answer that let a check pass. */
interface Permit {
  readonly right: RightName;
  readonly name: string;
  readonly details: Details;
  readonly answer: "all" | "some" | "not-denied";
}

export class Access {
  readonly #checks: (() => boolean)[] = [];
  /** What the checks after the first `maxChecks` rely on. If it has more entries than that, some are missing. */
  #byFolder: Map<string, Permit> | undefined;
  /** Collects the permits of the running check, if that will be kept by folder. */
  #collected: Permit[] | undefined;
  #isPeeking = false;
  #principal: Principal;
  #sources: FactSources;
  #declared: readonly S3Action[] = [];

  constructor(principal: Principal, sources: Omit<FactSources, "userName">) {
    this.#principal = principal;
    this.#sources = { ...sources, userName: principal.parts.userName };
  }

  /** Each action then answers for the rights that `actions.ts` gives it; an earlier one wins. */
  declare(actions: readonly S3Action[]): void {
    this.#declared = actions;
  }

  describe(facts: RequestFacts): void {
    this.#sources = { ...this.#sources, ...facts };
  }

  /** Runs a check of rights. If it passes, the request may run only as long as it does. */
  relyOn(check: () => boolean): boolean {
    if (this.#isPeeking) return check();
    const permits: Permit[] | undefined = this.#checks.length < maxChecks ? undefined : [];
    this.#collected = permits;
    const passes = this.peek(check);
    this.#collected = undefined;
    if (!passes) return false;
    if (permits === undefined) this.#checks.push(check);
    else for (const permit of permits) this.#keepByFolder(permit);
    return true;
  }

  /** One permit for a whole folder stands for all of its files, so that a request can be about any number of them. */
  #keepByFolder(permit: Permit): void {
    this.#byFolder ??= new Map();
    const kept = this.#byFolder;
    if (kept.size > maxChecks) return;
    const { right, name, details, answer } = permit;
    const ofFolder = { action: details.action, isVersion: details.isVersion, isPrefix: true };
    const keyOf = (folder: string) => `${answer} ${right} ${details.action} ${details.isVersion} ${folder}`;
    if (answer !== "some") {
      if (kept.has(keyOf(bucketOf(name)))) return;
      const allowed = this.prefixes(right, details).filter((prefix) => name.startsWith(prefix));
      const folders = [bucketOf(name), ...allowed, name.slice(0, name.lastIndexOf("/") + 1)];
      if (folders.some((folder) => kept.has(keyOf(folder)))) return;
      const whole = folders
        .map((folder) => ({ ...permit, name: folder, details: ofFolder }))
        .find((each) => this.#holds(each));
      if (whole !== undefined) return void kept.set(keyOf(whole.name), whole);
    }
    kept.set(JSON.stringify(permit), permit);
  }

  #holds({ right, name, details, answer }: Permit): boolean {
    if (answer === "not-denied")
      return this.#principal.denial(this.#question(details.action, right, name, details)) === undefined;
    const reach = this.reach(right, name, details);
    return reach === "all" || reach === answer;
  }

  /** Asks without relying on the answer: for what only shapes a response, such as whether a stream shows a name. */
  peek<Answer>(ask: () => Answer): Answer {
    const wasPeeking = this.#isPeeking;
    this.#isPeeking = true;
    try {
      return ask();
    } finally {
      this.#isPeeking = wasPeeking;
    }
  }

  /**
   * Goes on with `principal` if it passes the checks that the request relies on. Otherwise the request must end. The old
   * principal then stays, so that a listing cannot lose names in its last moment and still look whole.
   */
  follow(principal: Principal, nowMs: number): boolean {
    if (principal === this.#principal) return true;
    const permits = [...(this.#byFolder?.values() ?? [])];
    const { madeOf } = principal.parts;
    // Checks are missing, so only the same rights are known to pass them.
    if (permits.length > maxChecks && !(madeOf && isDeepStrictEqual(madeOf, this.#principal.parts.madeOf)))
      return false;
    const before = [this.#principal, this.#sources] as const;
    this.#principal = principal;
    this.describe({ nowMs });
    const passes =
      this.peek(() => this.#checks.every((check) => check())) && permits.every((each) => this.#holds(each));
    if (!passes) [this.#principal, this.#sources] = before;
    return passes;
  }

  /** Where several actions answer for the right, this is the decision of the one that is allowed least. */
  decide(right: RightName, name: string, details: Details = {}): Decision {
    let weakest: Decision | undefined;
    for (const action of this.actionsFor(right, details)) {
      const decision = this.#principal.decide(this.#question(action, right, name, details));
      if (decision.allows === "none") return decision;
      if (weakest === undefined || weakest.allows === "all") weakest = decision;
    }
    this.#collected?.push({ right, name, details, answer: weakest?.allows === "all" ? "all" : "some" });
    return weakest as Decision;
  }

  reach(right: RightName, name: string, details?: Details): Coverage {
    return this.decide(right, name, details).allows;
  }

  /** The first `Deny` that may apply to the action, whatever is allowed. By default, `name` is no prefix. */
  denial(action: S3Action, name: string, details?: Details): Statement | undefined {
    const asked = { isPrefix: false, ...details, action };
    const find = () => {
      const found = this.#principal.denial(this.#question(action, "any", name, asked));
      if (found === undefined) this.#collected?.push({ right: "any", name, details: asked, answer: "not-denied" });
      return found;
    };
    return this.relyOn(() => find() === undefined) ? undefined : find();
  }

  /** See `PrincipalParts.isOutdated`. The request relies on a no. */
  isOutdated(): boolean {
    return !this.relyOn(() => this.#principal.parts.isOutdated?.() !== true);
  }

  /** The prefixes outside which the right is never allowed, in UTF-8 order. */
  prefixes(right: RightName, details: Details = {}): readonly string[] {
    return this.#principal.prefixes(this.actionsFor(right, details)[0], right);
  }

  /** What a policy must allow for the right. */
  actionsFor(name: RightName, { action, isVersion }: Details = {}): readonly (S3Action | undefined)[] {
    if (action !== undefined) return [action];
    if (name === "any") return noAction;
    const right = excepts[name] ?? (name as Action);
    const declared = this.#declared.find((each) => factsOf(each).answersFor.includes(right));
    const actions = declared === undefined ? actionsOfRight[right] : [declared];
    return isVersion === true ? actions.map(versionActionOf) : actions;
  }

  #question(action: S3Action | undefined, right: RightName, name: string, details: Details): Question {
    const question: Question = {
      action,
      right,
      name,
      isPrefix: details.isPrefix ?? (name === "" || (name.endsWith("/") && folderRights.has(right))),
      isCurrent: details.isCurrent,
      factOf: (key) => factOf(key, this.#sources, question, details.attributes),
    };
    return question;
  }
}
