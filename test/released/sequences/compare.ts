/**
 * Takes each step of a sequence on a release and on the candidate, each with its own ids, and compares the answers and
 * what the owner then reads. A step that leaves the two in different states would make later answers differ too. It
 * is reported, and the rest of the sequence runs on new servers, after its set-up steps.
 */

import { http, s3 } from "../../model/requests.ts";
import type { Request, Response } from "../../model/server.ts";
import { compareAnswers, outcomeOf, succeeded, valuesByPath } from "../answers.ts";
import type { Build } from "../builds.ts";
import type { Difference } from "../differences.ts";
import { mayHaveChanged, Side } from "./side.ts";

export interface Exchange {
  /** Who did what, without names or ids. */
  readonly what: string;
  readonly request: Request;
  readonly response: Response;
  /** Matches a successful response that reports a refusal in its body. */
  readonly refusal?: RegExp | undefined;
  /** Makes the same change as the owner, which is much cheaper than starting again. */
  readonly repeatAsOwner?: () => Promise<Response>;
}

/** The same for both sides. */
export interface Turn {
  readonly number: number;
  readonly nowMs: number;
}

/** Sends the request of a step, if it has one. */
export type Player<Step> = (step: Step, turn: Turn) => Promise<Exchange | undefined>;
/** Requests by their names in summaries. */
export type Reads = Readonly<Record<string, Request>>;

export interface Sequence<Step> {
  readonly title: string;
  readonly buckets: readonly string[];
  readonly steps: readonly Step[];
  /** How many steps set the store up. They are repeated after an upgrade, as a deployment's job does. */
  readonly setUpCount: number;
  /** How many steps come before an upgrade. */
  readonly upgradeAfter: number;
  /** Fields whose values differ between two servers in this sequence. */
  readonly opaque?: RegExp;
  start(side: Side): Promise<Player<Step>>;
  /** What shows the effects of a step, besides the listings. */
  readsAfter(step: Step): Reads;
}

export interface Builds {
  readonly release: Build;
  readonly candidate: Build;
  /** Whether the candidate takes over a directory of the release. */
  readonly upgrades: boolean;
}

export interface Result {
  readonly differences: Difference[];
  /** The steps that succeeded on the release, by their numbers. */
  readonly compared: Set<number>;
}

type Both<T> = readonly [released: T, candidate: T];

export async function compareSequence<Step>(sequence: Sequence<Step>, builds: Builds): Promise<Result> {
  const { steps, setUpCount, upgradeAfter } = sequence;
  const all = builds.upgrades ? steps.toSpliced(upgradeAfter, 0, ...steps.slice(0, setUpCount)) : steps;
  const result: Result = { differences: [], compared: new Set() };
  const diverging: number[] = [];
  const setUpStarts = builds.upgrades ? [0, upgradeAfter] : [0];
  const isDue = (number: number) =>
    setUpStarts.some((start) => number >= start && number < start + setUpCount)
      ? !diverging.includes(number)
      : number > Math.max(...diverging);
  const reachesEnd = async (scope: Parameters<typeof Side.start>[0]) => {
    const first = builds.upgrades ? builds.release : builds.candidate;
    const sides = await Promise.all([Side.start(scope, builds.release), Side.start(scope, first)]);
    const pair = new Pair(sequence, sides, await onBoth(sides, sequence.start), result);
    const startMs = Date.now();
    for (const [number, step] of all.entries()) {
      if (builds.upgrades && number === upgradeAfter) await pair.upgradeTo(builds.candidate);
      if (!isDue(number) || (await pair.take(step, { number, nowMs: startMs + number * 1000 }))) continue;
      diverging.push(number);
      return false;
    }
    return true;
  };
  for (;;) {
    const cleanups: (() => Promise<void>)[] = [];
    try {
      if (await reachesEnd({ after: (cleanup) => cleanups.push(cleanup) })) return result;
    } finally {
      for (const cleanup of cleanups.toReversed()) await cleanup();
    }
  }
}

function onBoth<T>([released, candidate]: Both<Side>, work: (side: Side) => Promise<T>): Promise<Both<T>> {
  return Promise.all([work(released), work(candidate)]);
}

/** The fields that say which files, versions and public folders there are, and how long versions are kept. */
const inventoryFields = /"(?:name|size|keepVersionsDays)":[^,}]*|<(?:Name|Key|Size)>[^<]*/g;

class Pair<Step> {
  readonly #sequence: Sequence<Step>;
  readonly #sides: Both<Side>;
  readonly #players: Both<Player<Step>>;
  readonly #result: Result;
  readonly #listings: Reads;
  /** A lasting difference in a read is reported only for the step that caused it. */
  readonly #lasting = new Set<string>();

  constructor(sequence: Sequence<Step>, sides: Both<Side>, players: Both<Player<Step>>, result: Result) {
    this.#sequence = sequence;
    this.#sides = sides;
    this.#players = players;
    this.#result = result;
    this.#listings = {
      records: http("GET", "records"),
      versions: http("GET", "versions?limit=1000"),
      "public-folders": http("GET", "public-folders"),
      rules: http("GET", "rules"),
      uploads: s3("GET", "all-files?uploads"),
      ...Object.fromEntries(sequence.buckets.map((name) => [`versions of ${name}`, s3("GET", `${name}?versions`)])),
    };
  }

  async upgradeTo(candidate: Build): Promise<void> {
    await this.#sides[1].server.upgradeTo(candidate);
    this.#sides[1].forgetReads();
    await this.#compareReads("the upgrade", "the upgrade", this.#listings);
  }

  /** Returns whether both sides are still in the same state. */
  async take(step: Step, turn: Turn): Promise<boolean> {
    const [before, ofCandidate] = await onBoth(this.#sides, (side) => this.#inventory(side));
    const released = await this.#players[0](step, turn);
    if (released === undefined) return true;
    const { what, request, response } = released;
    // The candidate may accept more, so it is spared what the release refused, unless that was done in part.
    if (!isPromise(response) && before === (await this.#inventory(this.#sides[0]))) return true;
    const candidate = await this.#players[1](step, turn);
    if (candidate === undefined) return false;
    const where = `step ${turn.number} ${JSON.stringify(step)}`;
    if (succeeded(response)) this.#result.compared.add(turn.number);
    for (const { summary, detail } of differencesOf(request, [response, candidate.response], this.#sequence.opaque))
      this.#report(`${what}: ${summary}`, `${where}, ${detail}`);
    if (!mayHaveChanged(request, response) && !mayHaveChanged(request, candidate.response)) return true;

    if (isDone(released) === isDone(candidate)) {
      await this.#compareReads(what, where, { ...this.#listings, ...this.#sequence.readsAfter(step) });
    } else {
      const repeated = isDone(released) ? await candidate.repeatAsOwner?.() : undefined;
      if (repeated === undefined || !succeeded(repeated)) return false;
    }
    const after = await onBoth(this.#sides, (side) => this.#inventory(side));
    // If they differed before, leaving this step out would not help.
    return after[0] === after[1] || before !== ofCandidate;
  }

  async #inventory(side: Side): Promise<string> {
    const answers = await Promise.all(Object.values(this.#listings).map((request) => side.send(request)));
    return answers.map(({ text }) => text.match(inventoryFields)?.toSorted()).join("\n");
  }

  async #compareReads(what: string, where: string, reads: Reads): Promise<void> {
    for (const [name, request] of Object.entries(reads)) {
      const answers = await onBoth(this.#sides, (side) => side.send(request));
      for (const { summary, detail } of differencesOf(request, answers, this.#sequence.opaque)) {
        const difference = `reading ${name}: ${summary}`;
        if (!this.#lasting.has(difference)) this.#report(`after ${what}, ${difference}`, `${where}, ${detail}`);
        this.#lasting.add(difference);
      }
    }
  }

  #report(summary: string, detail: string): void {
    this.#result.differences.push({ summary: `sequences: ${summary}`, detail: `${this.#sequence.title}, ${detail}` });
  }
}

const isDone = ({ response, refusal }: Exchange) => succeeded(response) && refusal?.test(response.text) !== true;

/** Whether programs may rely on this answer. A route that a release lacks may be added. */
function isPromise(response: Response): boolean {
  return succeeded(response) || (response.status === 404 && outcomeOf(response) !== "404 no-such-route");
}

/**
 * These answers' values differ, and their lists may still be empty. The recent failures and the counts of requests are
 * among them because the candidate is spared the requests that the release refused.
 */
const isMeasurement = (path: string) =>
  /^\/v1\/(?:cluster(?!\/settings)|requests\/(?:failures|activity))|\/v3\/(?:info|datausageinfo)$/.test(path);

function differencesOf(
  { method, path }: Request,
  answers: Both<Response>,
  opaque: RegExp | undefined,
): readonly Required<Difference>[] {
  if (!isPromise(answers[0])) return [];
  // A record's ETag is its position in the log.
  const position = String(answers[0].headers["etag"]).startsWith('"v') ? /^header etag$/ : undefined;
  return compareAnswers(...answers, isMeasurement(path) ? /./ : (opaque ?? position))
    .filter((summary) => !(isMeasurement(path) && summary.endsWith("[]")))
    .map((summary) => {
      const field = summary.replace(/^(?:lost|changed) /, "");
      const [was, is] = answers.map((answer) =>
        `${valuesByPath(answer).get(field) ?? ""} in ${answer.text}`.replaceAll(/\s+/g, " ").slice(0, 500),
      );
      // A reason is one of a few codes, so an accepted difference can name the two that it means.
      const reasons = answers.map((answer) => valuesByPath(answer).get("reason"));
      const change = summary === "changed reason" ? ` from ${reasons.join(" to ")}` : "";
      return { summary: summary + change, detail: `${method} ${path}\n    release:   ${was}\n    candidate: ${is}` };
    });
}
