/** Sends the valid requests of `test/inputs/`, and variations of them, to a release and to the candidate. */

import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import { scenarios } from "../../inputs/requests/all.ts";
import { Account, SetUpError } from "../../inputs/support/account.ts";
import { documentedRoutes } from "../../inputs/support/api-document.ts";
import type { Scenario } from "../../inputs/support/scenario.ts";
import { nodeConfig } from "../../inputs/support/watched-node.ts";
import { isRead } from "../../inputs/support/write-request.ts";
import { type Answer, compareAnswers, outcomeOf, succeeded } from "../answers.ts";
import type { Build } from "../builds.ts";
import type { Difference } from "../differences.ts";
import { startBuild } from "../server.ts";
import { proxiedScenarios } from "./behind-proxy.ts";
import { largeScenarios } from "./large-documents.ts";
import { nodeOf, type PreparedRequest, prepareRequest } from "./prepared-request.ts";
import {
  commonVariations,
  fieldVariations,
  foreignVariations,
  type Outline,
  plain,
  type Variation,
  withEachKey,
} from "./variations.ts";

/** These name an address that is not the test's, and here nothing keeps a node from connecting to it. */
const connectingOut = new Set(["POST /v1/cluster/nodes", "PUT /v1/cluster/webhooks/{webhook}"]);
/** The two nodes have accounts with different names, so only the presence of a field counts. */
const everyField = /^/;
/** Which fields these have depends on background work, random ids or the clock. The OpenAPI comparison covers them. */
const unsteadyBodies = /^GET \/v1\/(?:cluster\/(?:jobs|traffic|plain-files)|clients|past)$|^POST \/v1\/reverts$/;
/** The parts of the cluster's status that come and go with background work. */
const unsteadyStatus = /^lost (?:nodes\[\]\.scrub\.|(?:problems|failureCost\.(?:machines|disks))\[\])/;
/** These are variations already. */
const unvaried = [...proxiedScenarios, ...largeScenarios];

type Pair = readonly [released: PreparedRequest, candidate: PreparedRequest];

interface Subject {
  readonly name: string;
  readonly outline: Outline;
  readonly first: Pair;
  readonly prepare: () => Promise<Pair>;
}

export interface RequestChoice {
  /** The names of the requests to send. */
  readonly requests: RegExp;
  /** Chooses among the keys, the fields and the foreign inputs of one request. */
  readonly choose: (variations: readonly Variation[]) => readonly Variation[];
}

export async function requestDifferences(
  t: TestContext,
  release: Build,
  candidate: Build,
  { requests, choose }: RequestChoice,
): Promise<readonly Difference[]> {
  const start = async (build: Build) => nodeOf(await startBuild(t, build, { config: nodeConfig }));
  const [old, now] = await Promise.all([start(release), start(candidate)]);
  const documented = await documentedRoutes(await Account.create(old));
  const subjectOf = async (scenario: Scenario): Promise<Subject | undefined> => {
    const onBoth = () =>
      [prepareRequest(old, scenario, documented), prepareRequest(now, scenario, documented)] as const;
    const pending = onBoth();
    const [onRelease] = await Promise.allSettled(pending);
    if (onRelease.status === "rejected" && onRelease.reason instanceof SetUpError) return undefined;
    const first = await Promise.all(pending);
    return { name: scenario.name, outline: first[0].outline(), first, prepare: () => Promise.all(onBoth()) };
  };
  const chosen = [...scenarios, ...unvaried].filter(({ name }) => requests.test(name) && !connectingOut.has(name));
  const unprepared: string[] = [];
  let pairCount = 0;
  const differences: Difference[] = [];
  const send = async (scenario: Scenario): Promise<void> => {
    const subject = await subjectOf(scenario);
    if (subject === undefined) {
      unprepared.push(scenario.name);
      return;
    }
    const { outline } = subject;
    const kinds = [withEachKey, fieldVariations(outline), foreignVariations(outline, documented)];
    const variations = unvaried.includes(scenario) ? [] : [...commonVariations(outline), ...kinds.flatMap(choose)];
    for await (const found of compare(subject, variations)) {
      pairCount++;
      differences.push(...found);
    }
  };
  // Together they can take longer than the runner waits for a sign of progress.
  for (const scenario of chosen) await t.test(`collects the answers to ${scenario.name}`, () => send(scenario));
  t.diagnostic(
    `compared ${pairCount} pairs of answers; ${release.name} lacks what these need: [${unprepared.join("; ")}]`,
  );
  assert.ok(unprepared.length < chosen.length / 5, `${release.name} could prepare too few requests`);
  return differences;
}

/** Yields the differences of each request. New accounts cost several writes, so they are kept while they serve. */
async function* compare(
  { name, outline, first, prepare }: Subject,
  variations: readonly Variation[],
): AsyncGenerator<readonly Difference[]> {
  let pair = first;
  const send = async (variation: Variation) => {
    const [was, is] = await Promise.all([pair[0].send(variation), pair[1].send(variation)]);
    assert.ok(was.status !== 429 && was.status !== 0, `${name}, ${variation.name}: the release answered ${was.status}`);
    const expected = unsteadyBodies.test(name) && succeeded(was) ? { status: was.status, headers: {}, text: "" } : was;
    const found = isUnknownRoute(was) ? [] : compareAnswers(expected, is, everyField);
    return { was, is, found: found.filter((each) => name !== "GET /v1/cluster" || !unsteadyStatus.test(each)) };
  };
  const report = (variation: Variation, { was, is, found }: Awaited<ReturnType<typeof send>>) =>
    found.map((difference) => ({
      summary: `request ${name}, ${variation.name}: ${difference}`,
      detail: JSON.stringify({ sent: is.sent.slice(0, 900), was: was.text.slice(0, 300), is: is.text.slice(0, 400) }),
    }));

  const valid = await send(plain);
  const comparesNothing = variations.length === 0 && !succeeded(valid.was) && !succeeded(valid.is);
  assert.ok(!comparesNothing, `both builds refuse ${name}: ${valid.is.text}`);
  yield report(plain, valid);
  if (isUnknownRoute(valid.was)) return;
  let isUsed = !isRead(outline.spec);
  for (const variation of variations) {
    // After a request that replaced the account's secret, no key can be added.
    const unlessSpoilt = (error: unknown) => (error instanceof SetUpError ? undefined : Promise.reject(error));
    let result = await send(variation).catch(unlessSpoilt);
    // An earlier write may be the cause of a difference, or of a refusal that hides one.
    if (result === undefined || (isUsed && (result.found.length > 0 || result.was.status !== valid.was.status))) {
      pair = await prepare();
      isUsed = false;
      result = await send(variation);
    }
    isUsed ||= !isRead(outline.spec) && (succeeded(result.was) || succeeded(result.is));
    yield report(variation, { ...result, found: result.found.filter((each) => !valid.found.includes(each)) });
  }
}

/** A later build may add the route. */
function isUnknownRoute(answer: Answer): boolean {
  return outcomeOf(answer) === "404 no-such-route";
}
