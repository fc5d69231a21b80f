/**
 * Answers "may this request do X to this name?" from the caller's statements (`Principal`), the S3 actions that the
 * request has declared, and the facts that conditions test, such as the source address.
 *
 * A running request ends when its caller loses a right that the request has used. For example, a download ends when its
 * user loses `get` on the file, but goes on when the user loses a right elsewhere:
 *
 * - `relyOn` runs a check, and remembers the check if it passes.
 * - `peek` runs a check without remembering it.
 * - `follow` repeats the remembered checks when the rights have changed.
 *
 * A batch may check any number of names, so only the first `maxChecks` checks are remembered as they are. Later checks
 * are summarized as `Permit`s, by folder where possible. If the permits overflow too, or repeating a check would stall
 * the node, the check holds only while its *grounds* stay the same: the caller's own rights, and what the policy of the
 * bucket in question says to the caller. So a policy of `shop` never ends an upload into `photos`.
 */

import { isDeepStrictEqual } from "node:util";
import { type Coverage, PatternSet } from "../../base/pattern-set.ts";
import { bucketOf } from "../../catalog/folders/folder.ts";
import type { Action } from "../../catalog/model/rights.ts";
import type { FileAttributes } from "../../catalog/model/types.ts";
import { actionsOfRight, factsOf, type S3Action, versionActionOf } from "./actions.ts";
import type { Decision, Exception, Question, RightName, Statement } from "./decide.ts";
import { type FactSources, factOf, type RequestFacts } from "./facts.ts";
import { type Principal, questionAboutAll } from "./principal.ts";

/** What a caller can add to a question beyond a right and a name. */
export interface Details {
  /** The S3 action that a policy must allow. By default, `actionsFor` derives the action from the right. */
  readonly action?: S3Action | undefined;
  /** The question is about versions, and not only about the current file. */
  readonly isVersion?: boolean | undefined;
  /** The request reads one version by its id, and that is the current one. */
  readonly isCurrent?: boolean | undefined;
  /**
   * Whether `name` stands for all names that start with it. The default is true for `""`, and for a name that ends in
   * `/` if the right is one of `folderRights`.
   */
  readonly isPrefix?: boolean | undefined;
  /** See `Question.isSomeEnough`. */
  readonly isSomeEnough?: boolean | undefined;
  /** What the request would store with the file. */
  readonly attributes?: FileAttributes | undefined;
}

/**
 * An `Exception` is a permission outside the eight rights, and has no S3 action of its own. So a policy is asked for
 * the actions of a related right: for `lock-uploads`, those of `lock`.
 */
const rightOfException: Readonly<Partial<Record<RightName, Action>>> = {
  "lock-uploads": "lock",
  "others-uploads": "add",
  "remove-restic-locks": "delete",
  "change-unused-blocks": "configure",
} satisfies Record<Exception, Action>;
const folderRights: ReadonlySet<RightName> = new Set(["list", "bucket", "configure", "change-unused-blocks", "any"]);
const noDetails: Details = {};
const noAction = [undefined] as const;
/** The limit on remembered checks, permits and grounds. `follow` goes through them all in one turn of the event loop. */
const maxChecks = 256;
/** Only a policy near its size limit, with hundreds of long names, takes `follow` this many steps of `PatternSet`. */
const maxFollowSteps = 16_000_000;

/** A question and the answer that the request relies on, such as: `get` on `photos/` is allowed for `all` names. */
interface Permit {
  readonly right: RightName;
  readonly name: string;
  readonly details: Details;
  readonly answer: "all" | "some" | "not-denied";
}

/** Whose policy a check depends on: a bucket's folder such as `photos/`, or `anywhere` for all buckets. */
type Place = string;
const anywhere: Place = "";
/** The place of the files outside buckets. No bucket has this folder. */
const topLevel: Place = "/";

interface Check {
  readonly passes: () => boolean;
  readonly places: readonly Place[];
}

interface Grounds {
  /** The id of the principal that answered the latest question about this place. */
  readonly askedOf: symbol;
  /**
   * What the answers about this place rested on (`PrincipalParts.madeOf`). Undefined if that is unknown, or was not the
   * same for all answers.
   */
  readonly madeOf: readonly unknown[] | undefined;
}

export class Access {
  readonly #checks: Check[] = [];
  /** Summarizes the checks after the first `maxChecks`. */
  #permits: Map<string, Check> | undefined;
  /** The places of the permits for which there was no room. */
  #dropped: Set<Place> | undefined;
  readonly #grounds = new Map<Place, Grounds>();
  /** Set while `relyOn` runs a check. */
  #permitsOfRunningCheck: Permit[] | undefined;
  #isPeeking = false;
  #principal: Principal;
  readonly #readCurrent: () => Principal;
  #sources: FactSources;
  #declared: readonly S3Action[] = [];

  /**
   * `readCurrent` returns the caller's present rights. They decide about a name for which `principal` is stale, because
   * the policy of the name's bucket may have changed since `principal` was built (`PrincipalParts.isStaleAt`).
   */
  constructor(principal: Principal, sources: Omit<FactSources, "userName">, readCurrent = () => principal) {
    this.#principal = principal;
    this.#readCurrent = readCurrent;
    this.#sources = { ...sources, userName: principal.parts.userName };
  }

  /**
   * States which S3 actions the request performs. After `s3:GetObjectTagging` is declared, a check of `get` asks
   * policies for that action instead of `s3:GetObject`. If several declared actions stand for a right, the first
   * counts.
   */
  declare(actions: readonly S3Action[]): void {
    this.#declared = actions;
  }

  /** The first action that the request has declared. */
  get declaredAction(): S3Action | undefined {
    return this.#declared[0];
  }

  /** Adds facts for the conditions of policies to test. */
  describe(facts: RequestFacts): void {
    this.#sources = { ...this.#sources, ...facts };
  }

  /** Runs a check of rights. A check that passes is remembered, and the request ends if new rights fail that check. */
  relyOn(check: () => boolean): boolean {
    if (this.#isPeeking) return check();
    const permits: Permit[] = [];
    this.#permitsOfRunningCheck = permits;
    const passes = this.peek(check);
    this.#permitsOfRunningCheck = undefined;
    if (!passes) return false;
    if (this.#checks.length >= maxChecks) for (const permit of permits) this.#rememberPermit(permit);
    else {
      // A check that has asked about no name may depend on any policy.
      const places =
        permits.length === 0 ? [this.#noteGrounds(anywhere)] : permits.map((each) => this.#notePlace(each));
      this.#checks.push({ passes: check, places });
    }
    return true;
  }

  /** Notes the grounds of a permit that has just been given, and returns their place. */
  #notePlace({ right, name, details }: Permit): Place {
    const place = bucketOf(name) || (asksAboutPrefix(right, name, details) ? anywhere : topLevel);
    return this.#noteGrounds(this.#grounds.size < maxChecks || this.#grounds.has(place) ? place : anywhere);
  }

  #noteGrounds(place: Place): Place {
    const { id, parts } = this.#principalAt(place);
    const known = this.#grounds.get(place);
    if (known?.askedOf === id) return place;
    const madeOf = parts.madeOf?.(place);
    const isSame = known === undefined || isDeepStrictEqual(madeOf, known.madeOf);
    this.#grounds.set(place, { askedOf: id, madeOf: isSame ? madeOf : undefined });
    return place;
  }

  /**
   * Widens a permit to a folder if the same answer holds for that whole folder, so that the folder's other files need
   * no entries. The candidates are the bucket, the allowed prefix around the name, and the name's own folder.
   */
  #rememberPermit(permit: Permit): void {
    this.#permits ??= new Map();
    const kept = this.#permits;
    const place = this.#notePlace(permit);
    // A permit that spans buckets may exceed the limit, up to twice `maxChecks`. If such a permit were dropped, a
    // change of any bucket's policy would end the request.
    if (kept.size >= (place === anywhere ? 2 : 1) * maxChecks) return void (this.#dropped ??= new Set()).add(place);
    const checkOf = (each: Permit): Check => ({
      passes: () => this.#isPermitted(each),
      places: [this.#notePlace(each)],
    });
    const { right, name, details, answer } = permit;
    const ofFolder = { action: details.action, isVersion: details.isVersion, isPrefix: true };
    const keyOf = (folder: string) => `${answer} ${right} ${details.action} ${details.isVersion} ${folder}`;
    if (answer !== "some") {
      if (kept.has(keyOf(bucketOf(name)))) return;
      const allowed = this.prefixes(right, details).filter((prefix) => name.startsWith(prefix));
      // A permit is never widened beyond its bucket, or the request would rely on buckets that it never uses.
      const folders = [bucketOf(name), ...allowed, name.slice(0, name.lastIndexOf("/") + 1)].filter((folder) =>
        folder.startsWith(bucketOf(name)),
      );
      if (folders.some((folder) => kept.has(keyOf(folder)))) return;
      const whole = folders
        .map((folder) => ({ ...permit, name: folder, details: ofFolder }))
        .find((each) => this.#isPermitted(each));
      if (whole !== undefined) return void kept.set(keyOf(whole.name), checkOf(whole));
    }
    kept.set(JSON.stringify(permit), checkOf(permit));
  }

  #isPermitted({ right, name, details, answer }: Permit): boolean {
    if (answer === "not-denied")
      return this.#principalAt(name).denial(this.#question(details.action, right, name, details)) === undefined;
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
   * Switches to the new rights in `principal` if they pass all remembered checks. Otherwise returns false, and the
   * caller must end the request. The old rights then stay in use: with the new ones, a listing that is just finishing
   * could omit names and still look complete.
   */
  follow(principal: Principal, nowMs: number): boolean {
    if (principal === this.#principal) return true;
    const before = [this.#principal, this.#sources] as const;
    const grounds = new Map(this.#grounds.keys().map((place) => [place, principal.parts.madeOf?.(place)]));
    const isSame = (place: Place, madeOf: Grounds["madeOf"]) =>
      madeOf !== undefined && isDeepStrictEqual(madeOf, grounds.get(place));
    const changed = new Set(
      this.#grounds.entries().flatMap(([place, { madeOf }]) => (isSame(place, madeOf) ? [] : [place])),
    );
    if (this.#dropped?.isDisjointFrom(changed) === false) return false;
    const isAffected = ({ places }: Check) => places.some((place) => changed.has(place));
    // The checks whose grounds have changed run first. Once `maxFollowSteps` is used up, such a check fails, while any
    // other passes without being run.
    const checks = [...this.#checks, ...(this.#permits?.values() ?? [])].sort(
      (one, other) => Number(isAffected(other)) - Number(isAffected(one)),
    );
    this.#principal = principal;
    this.describe({ nowMs });
    const lastStep = PatternSet.steps + maxFollowSteps;
    const passes = this.peek(() =>
      checks.every((check) => (PatternSet.steps > lastStep ? !isAffected(check) : check.passes())),
    );
    if (passes) for (const [place, madeOf] of grounds) this.#grounds.set(place, { askedOf: principal.id, madeOf });
    else [this.#principal, this.#sources] = before;
    return passes;
  }

  /**
   * Decides one question. If the right needs several S3 actions, as `lock` does, the most restrictive decision counts.
   */
  decide(right: RightName, name: string, details = noDetails): Decision {
    const principal = this.#principalAt(name);
    let weakest: Decision | undefined;
    for (const action of this.actionsFor(right, details)) {
      const decision = principal.decide(this.#question(action, right, name, details));
      if (decision.allows === "none") return decision;
      if (weakest === undefined || weakest.allows === "all") weakest = decision;
    }
    // With `isSomeEnough`, the answer `all` ignores the buckets' denials, so the permit records only `some`.
    const answer = weakest?.allows === "all" && details.isSomeEnough !== true ? "all" : "some";
    this.#permitsOfRunningCheck?.push({ right, name, details, answer });
    return weakest as Decision;
  }

  /** Whether the right is allowed for `all`, `some` or `none` of what the question covers (see `decide.ts`). */
  reach(right: RightName, name: string, details?: Details): Coverage {
    return this.decide(right, name, details).allows;
  }

  /**
   * Returns the first `Deny` that may apply to the action, and ignores every `Allow`. If there is none, the request
   * relies on that. `name` stands for one name unless `details.isPrefix` is set.
   */
  denial(action: S3Action, name: string, details?: Details): Statement | undefined {
    const asked = { isPrefix: false, ...details, action };
    const find = () => {
      const found = this.#principalAt(name).denial(this.#question(action, "any", name, asked));
      if (found === undefined)
        this.#permitsOfRunningCheck?.push({ right: "any", name, details: asked, answer: "not-denied" });
      return found;
    };
    return this.relyOn(() => find() === undefined) ? undefined : find();
  }

  /**
   * Whether the prefix lies in a *closed* subfolder of a bucket: a `Deny` forbids reading there, and the caller cannot
   * write, delete or list there either.
   *
   * For example, a policy allows everything on the bucket `shop`, and denies everything on `shop/payroll/*`. That
   * `Deny` does not match the bucket itself, so the caller keeps its actions on the bucket, such as changing its rules.
   * Those actions must not count as rights in `shop/payroll/`. Listing is an action on the bucket too, and counts as
   * denied if the `Deny` names it.
   */
  isClosed(prefix: string): boolean {
    if (bucketOf(prefix) === "") return false;
    const inside = this.#question("s3:GetObject", "get", prefix, { isPrefix: true });
    const around = { ...inside, name: bucketOf(prefix) };
    const principal = this.#principalAt(prefix);
    const denies = principal
      .denies(inside)
      .filter((deny) => deny.applies(inside) === "all" && deny.applies(around) !== "all");
    if (denies.length === 0) return false;
    const isLeft = (right: Action) => {
      const [action] = actionsOfRight[right];
      if (denies.some((deny) => deny.concerns(action, right))) return false;
      return principal.decide(questionAboutAll(action, right, prefix)).allows !== "none";
    };
    return !(["list", "add", "delete"] as const).some(isLeft);
  }

  /** The folders whose names no listing may show, each with the `Deny` that says so. See `Statement.hidesNames`. */
  hiddenFolders(): readonly { readonly folder: string; readonly deny: Statement }[] {
    return this.#principal.statements
      .concerning("s3:GetObject", "get")
      .flatMap(({ denies }) => denies.filter(({ hidesNames }) => hidesNames))
      .flatMap((deny) => deny.prefixes("s3:GetObject", "get").map((folder) => ({ folder, deny })));
  }

  /** See `Principal.hasRightIn`. */
  hasRightIn(prefix: string): boolean {
    return this.#principalAt(prefix).hasRightIn(prefix);
  }

  /**
   * See `PrincipalParts.isOutdated`. If this returns false, the request relies on that, and ends when its session
   * becomes outdated.
   */
  isOutdated(): boolean {
    return !this.relyOn(() => this.#principal.parts.isOutdated?.() !== true);
  }

  /** The prefixes outside which the right is never allowed, in UTF-8 order. */
  prefixes(right: RightName, details = noDetails): readonly string[] {
    return this.#principal.prefixes(this.actionsFor(right, details)[0], right);
  }

  /** What a policy must allow for the right. */
  actionsFor(name: RightName, { action, isVersion } = noDetails): readonly (S3Action | undefined)[] {
    if (action !== undefined) return [action];
    if (name === "any") return noAction;
    const right = rightOfException[name] ?? (name as Action);
    const declared = this.#declared.find((each) => factsOf(each).answersFor.includes(right));
    const actions = declared === undefined ? actionsOfRight[right] : [declared];
    return isVersion === true ? actions.map(versionActionOf) : actions;
  }

  #principalAt(name: string): Principal {
    return this.#principal.parts.isStaleAt?.(name) ? this.#readCurrent() : this.#principal;
  }

  #question(action: S3Action | undefined, right: RightName, name: string, details: Details): Question {
    const question: Question = {
      action,
      right,
      name,
      isPrefix: asksAboutPrefix(right, name, details),
      isCurrent: details.isCurrent,
      isSomeEnough: details.isSomeEnough,
      factOf: (key) => factOf(key, this.#sources, question, details.attributes),
    };
    return question;
  }
}

function asksAboutPrefix(right: RightName, name: string, { isPrefix }: Details): boolean {
  return isPrefix ?? (name === "" || (name.endsWith("/") && folderRights.has(right)));
}
