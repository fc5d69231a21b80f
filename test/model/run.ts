/** Runs a sequence against a server and the model, and shrinks it if they differ. */

import assert, { AssertionError } from "node:assert/strict";
import * as fc from "fast-check";
import { Comparison } from "./compare.ts";
import { compareEvents } from "./events.ts";
import { Difference, Finding, Violation } from "./findings.ts";
import { text as textOf, withSharedReads } from "./listings.ts";
import { Model } from "./model.ts";
import { requestFor, s3 } from "./requests.ts";
import type { RevertResponse } from "./revert.ts";
import type { Request, Response, Server } from "./server.ts";
import { describe, type Failure, shrink } from "./shrink.ts";
import { SideEffects } from "./side-effects.ts";
import { bytesOf, type DavStep, isDavStep, type Operation, type Step, sequence } from "./steps.ts";
import { davListing } from "./webdav.ts";
import { davRequestFor, readDavListing } from "./webdav-requests.ts";

/** How often each outcome occurred: `move: ok`, `move: locked`. */
export type Outcomes = Map<string, number>;

export interface RunOptions {
  readonly outcomes?: Outcomes;
  /**
   * Compares the full state every this many steps and after the last. Other steps compare only the listings and what
   * they name or change.
   */
  readonly readAllEvery?: number;
  /** Steps to leave out, because the server is known to differ. */
  readonly skips?: (step: Step, model: Model) => boolean;
}

export async function run(
  start: () => Promise<Server>,
  steps: readonly Step[],
  { outcomes = new Map(), readAllEvery = 1, skips }: RunOptions = {},
): Promise<Failure<Step> | undefined> {
  const server = withSharedReads(await start());
  const model = new Model();
  const comparison = new Comparison(server, model);
  const sideEffects = server.isS3Only ? undefined : new SideEffects(server);
  model.now = server.advance(0);
  model.takeSnapshot();
  let done = 0;
  try {
    for (const step of steps) {
      done += 1;
      model.now = server.advance(1000 + (step.operation === "wait" ? step.hours * 3_600_000 : 0));
      const read =
        step.operation === "lifecycleAgain" ? await server.send(s3("GET", `${step.bucket}?lifecycle`)) : undefined;
      const isSkipped = read?.status === 404 || model.isUndefined(step) || skips?.(step, model) === true;
      const request: Request | undefined =
        isSkipped || step.operation === "wait"
          ? undefined
          : {
              by: step.by ?? "owner",
              ...requestOf(step, model, server, read?.text),
            };
      const checkSideEffects = await sideEffects?.before(step, request);
      const response = request && (await server.send(request));
      await server.maintain();
      await checkSideEffects?.(response === undefined ? !isSkipped : response.status < 300);
      const outcome = `${step.operation}: ${isSkipped ? "skipped" : response === undefined ? "ok" : apply(step, response, model)}`;
      outcomes.set(outcome, (outcomes.get(outcome) ?? 0) + 1);
      const noncurrent = await comparison.noncurrent();
      model.maintain(({ name, number }) => noncurrent.some((each) => each.name === name && each.version === number));
      model.takeSnapshot();
      await comparison.after(step, noncurrent, done % readAllEvery === 0 || done === steps.length);
      compareEvents(step, model, server.takeEvents?.());
    }
    return undefined;
  } catch (error) {
    const isModelAssertion = error instanceof AssertionError;
    const finding = isModelAssertion
      ? new Difference(error.message.replaceAll(/(alpha|beta)\S*/g, "NAME"), error.message)
      : error;
    if (!(finding instanceof Finding)) throw error;
    return { steps: steps.slice(0, done), finding };
  } finally {
    await server.close();
  }
}

function requestOf(
  step: Exclude<Step, { operation: "wait" }>,
  model: Model,
  server: Server,
  lifecycle?: string,
): Request {
  if (isDavStep(step)) return davRequestFor(step, model.state.davLocks);
  return withLeadingSlashes(requestFor(step, model, server.clientId, lifecycle), model);
}

/** In a bucket with MinIO's keys, the slashes must make no difference. */
function withLeadingSlashes(request: Request, model: Model): Request {
  if (request.api !== "s3") return request;
  const respell = (path: string, slashes: string) =>
    path.replace(/^\/(\w+)\//, (start, bucket: string) =>
      model.bucket(bucket).hasMinioKeys ? start + slashes : start,
    );
  const source = request.headers?.["x-amz-copy-source"];
  const headers = { ...request.headers, ...(source && { "x-amz-copy-source": respell(source, "//") }) };
  return { ...request, path: respell(request.path, "/"), headers };
}

/** Applies a step to the model, and returns the outcome on which it agrees with the server's response. */
function apply(step: Step, { status, text, headers }: Response, model: Model): string {
  const isAccepted = status < 300;
  const isRevert = step.operation === "revertFile" || step.operation === "revertFolder";
  const learn = () =>
    isRevert
      ? (JSON.parse(text) as RevertResponse)
      : {
          uploadId: textOf(text, "UploadId"),
          etag: String(headers["etag"]),
          lockToken: String(headers["lock-token"]).slice(1, -1),
        };
  // The model does not predict every folder move that is too risky. The checks of side effects notice one that was.
  const isRisky = text.includes("consent-required") || text.includes("rules would stay behind");
  if (step.operation === "davMoveFolder" && isRisky) return "too risky";
  const reason = model.apply(step, isAccepted ? learn() : undefined);
  if (isAccepted && isDavStep(step) && reason === "ok") compareDavRead(step, text, model);
  const isRefused = (status >= 400 && status < 500) || status === 507;
  if ((isAccepted && ["ok", "idle"].includes(reason)) || (isRefused && reason !== "ok")) return reason;
  if (status >= 500 && !isRefused) throw new Violation(`${step.operation} fails with ${status}`, text);
  throw new Difference(`${step.operation} returned ${status}, but the model expects ${reason}`, text);
}

function compareDavRead(step: DavStep, text: string, model: Model): void {
  if (step.operation === "davGet")
    assert.ok(text === bytesOf(Number(model.current(step.name)?.size)), "davGet returns other bytes");
  if (step.operation === "davList")
    assert.deepEqual(readDavListing(text), davListing(model, step.by ?? "owner", step.folder));
}

export interface Seeds extends RunOptions {
  readonly first: number;
  readonly last: number;
  readonly operations: readonly Operation[];
  /** Whether the server has a remote that rules may name. */
  readonly hasRemote?: boolean;
  /** Removes what the server does not support. */
  readonly adapt?: (steps: readonly Step[]) => readonly Step[];
}

const optionalFields = [
  "by",
  "html",
  "replicas",
  "color",
  "public",
  "checksum",
  "encryption",
  "accept",
  "hold",
  "bypass",
  "lock",
  "retain",
  "tokens",
  "keeps",
  "replaces",
  "shared",
  "shallow",
];

/** Runs a sequence of 40 steps for each seed. @throws with the shrunk steps of the first one that fails */
export async function runSeeds(
  start: () => Promise<Server>,
  { first, last, operations, hasRemote, adapt, ...options }: Seeds,
): Promise<void> {
  const arbitrary = sequence(40, operations, hasRemote);
  const { skips } = options;
  const rerun = (steps: readonly Step[]) => run(start, steps, { readAllEvery: steps.length, ...(skips && { skips }) });
  for (let seed = first; seed <= last; seed += 1) {
    const [steps = []] = await fc.sample(fc.noBias(arbitrary), { seed, numRuns: 1 });
    const failure = await run(start, adapt?.(steps) ?? steps, options);
    if (failure !== undefined) assert.fail(`seed ${seed}:\n${describe(await shrink(failure, rerun, optionalFields))}`);
  }
}
