/** Runs the queue on a virtual clock against receivers drawn at random. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { backlogCapacity } from "../../../node/catalog/events/backlog.ts";
import { currentLevel } from "../../../node/catalog/model/level.ts";
import { postDeadlineMs } from "../../../node/service/events/post-event.ts";
import { restMs } from "../../../node/service/events/send-pace.ts";
import { type Attempt, SendQueue } from "../../../node/service/events/send-queue.ts";
import { examples } from "../../support/long-form.ts";
import { seededRandom } from "../../support/seeded-random.ts";
import { testSeed } from "../../support/test-seed.ts";

function drawReceiver(seed: number) {
  const random = seededRandom(seed);
  const pick = <Item>(...items: Item[]) => items[Math.floor(random() * items.length)] as Item;
  const delayMs = pick(50, 200, 1000, 3000, 8000, 15_000, 25_000);
  const durationMs = Math.max(30_000, 400 * delayMs);
  return {
    seed,
    random,
    durationMs,
    workers: pick(1, 1, 2, 4, 8, 32),
    delayMs,
    refusal: { status: pick(400, 403, 404, 422, 500, 503), share: pick(0, 0.02, 0.1, 0.3), names: pick(1, 20, 1e9) },
    refusalMs: pick(5, delayMs),
    outages: [0.2, 0.6].slice(pick(0, 1, 2)).map((at) => ({
      fromMs: at * durationMs,
      untilMs: (at + random() / 10) * durationMs,
      status: pick(undefined, 401, 404, 429, 500, 503),
    })),
  };
}

type Receiver = ReturnType<typeof drawReceiver>;

/**
 * Events come at `load` times the receiver's speed. It serves requests in order, also those that have timed out. A
 * repeat is a request for an event that it has already accepted or refused. The first quarter is for settling.
 */
function run(receiver: Receiver, load: number, limit: number) {
  const { random, durationMs, workers, delayMs, refusal, refusalMs, outages } = receiver;
  const capacity = backlogCapacity(limit, currentLevel);
  const queue = new SendQueue();
  const freeAtMs = Array.from({ length: workers }, () => 0);
  const answers: { atMs: number; startMs: number; attempt: Attempt; status: number | undefined }[] = [];
  const [served, keptRefused] = [new Set<number>(), new Set<number>()];
  const failedInOutage = new Set<string>();
  const seen = { delivered: 0, requests: 0, repeats: 0, wronglyLost: 0, givenUp: 0 };
  const eventMs = ((1 - refusal.share) * delayMs + refusal.share * refusalMs) / workers;
  let [nowMs, written, backlog] = [0, 0, 0];
  const isBad = (name: string) => name.startsWith("bad");
  const lose = (name: string) =>
    (seen.wronglyLost += Number(!isBad(name) && !failedInOutage.has(name) && keptRefused.size > 0));
  const giveUp = (name: string, sequence: number) => {
    assert.ok(isBad(name) || backlog > limit, `${name} is given up within the limit`);
    backlog -= 1;
    seen.givenUp += 1;
    keptRefused.delete(sequence);
    lose(name);
  };
  const serve = ({ lane, sequence }: Attempt) => {
    const outage = outages.find(({ fromMs, untilMs }) => fromMs <= nowMs && nowMs < untilMs);
    if (outage !== undefined) {
      failedInOutage.add(lane.name);
      return { atMs: nowMs + 5, status: outage.status };
    }
    if (nowMs > durationMs / 4) {
      seen.requests += 1;
      seen.repeats += Number(served.has(sequence));
    }
    served.add(sequence);
    const freeMs = Math.min(...freeAtMs);
    const atMs = Math.max(nowMs, freeMs) + (isBad(lane.name) ? refusalMs : delayMs) * (0.8 + 0.4 * random());
    freeAtMs[freeAtMs.indexOf(freeMs)] = atMs;
    if (atMs > nowMs + postDeadlineMs) return { atMs: nowMs + postDeadlineMs, status: undefined };
    return { atMs, status: isBad(lane.name) ? refusal.status : 200 };
  };
  while (nowMs < durationMs) {
    for (; (written * eventMs) / load <= nowMs; written++) {
      const name = random() < refusal.share ? `bad ${written % refusal.names}` : `${written}`;
      if (backlog >= capacity) lose(name);
      else queue.add(name, written);
      backlog = Math.min(backlog + 1, capacity);
    }
    for (const { name, sequence } of queue.makeRoom(backlog - limit)) giveUp(name, sequence);
    for (let attempt = queue.take(nowMs); attempt !== undefined; attempt = queue.take(nowMs)) {
      const answer = { attempt, startMs: nowMs, ...serve(attempt) };
      answers.splice(answers.findLastIndex(({ atMs }) => atMs <= answer.atMs) + 1, 0, answer);
    }
    nowMs = Math.min(nowMs + restMs, (written * eventMs) / load, answers[0]?.atMs ?? Infinity);
    if (answers[0]?.atMs !== nowMs) continue;
    const { attempt, status, startMs } = answers.shift() ?? assert.fail();
    const failure = status === 200 ? undefined : "no";
    const result = queue.settle(attempt, { status, failure, tookMs: nowMs - startMs }, nowMs);
    if (isBad(attempt.lane.name) && served.has(attempt.sequence)) keptRefused.add(attempt.sequence);
    if (result === "givenUp") giveUp(attempt.lane.name, attempt.sequence);
    if (result !== "delivered") continue;
    seen.delivered += 1;
    backlog -= 1;
  }
  const upMs = outages.reduce((sum, { fromMs, untilMs }) => sum - (untilMs - fromMs), durationMs);
  return { ...seen, couldTake: (upMs / eventMs) * (1 - refusal.share) };
}

const receivers = (seed: number) =>
  Array.from({ length: examples(40, 1000) }, (_, at) => drawReceiver(seed * 10_000 + at));

/** Slow receivers that refuse some events at once. The last has many of them still to retry when an outage ends. */
const regressionSeeds = [5_191_270_170_289, 5_191_270_170_693, 2_399_001_120_230];

test("a busy receiver gets at least 80 % of what it could take, and at most 10 % repeats once it has settled", (t) => {
  const results = [...receivers(testSeed), ...regressionSeeds.map(drawReceiver)].map((receiver) => {
    const { delivered, couldTake, repeats, requests } = run(receiver, 2, Infinity);
    return { reached: delivered / couldTake, repeated: repeats / requests, receiver: JSON.stringify(receiver) };
  });
  t.diagnostic(`least delivered: ${Math.min(...results.map(({ reached }) => reached))}`);
  t.diagnostic(`most repeats: ${Math.max(...results.map(({ repeated }) => repeated))}`);
  assert.deepEqual(
    results.filter(({ reached, repeated }) => !(reached >= 0.8 && repeated <= 0.1)),
    [],
  );
});

// An outage may give the same answer as a refusal, and room may be needed before a retry can tell them apart.
test("no acceptable event is lost while a refused one is kept, unless an outage has failed it too", () => {
  const results = receivers(1).map((receiver) => {
    const { workers, durationMs, delayMs } = receiver;
    const { wronglyLost, givenUp } = run(receiver, 0.7, Math.round((workers * durationMs) / delayMs / 10));
    return { wronglyLost, givenUp, seed: receiver.seed };
  });
  assert.ok(results.some(({ givenUp }) => givenUp > 0));
  assert.deepEqual(
    results.filter(({ wronglyLost }) => wronglyLost > 0),
    [],
  );
});
