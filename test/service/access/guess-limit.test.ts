import assert from "node:assert/strict";
import { test } from "node:test";
import { hasCode } from "../../../node/base/errors.ts";
import { newClientId } from "../../../node/base/ids.ts";
import type { AccessKey } from "../../../node/catalog/tables/access-keys.ts";
import {
  GuessLimit,
  guessesPerMinute,
  maxReportedPrograms,
  type Sender,
} from "../../../node/service/access/guess-limit.ts";

const newKey = () => ({ keyId: newClientId(), isSecretChosen: true }) as AccessKey;

function setUp(reportedPrograms = (): readonly (readonly string[])[] => []) {
  const time = { nowMs: 0 };
  const limit = new GuessLimit({ clock: { monotonicMs: () => time.nowMs }, keyExists: () => true, reportedPrograms });
  const admin = newKey();
  /** Returns whether the secret was looked at. Each request has a new connection unless it names one. */
  const send = (isRight: boolean, from: Partial<Sender> = {}, key: AccessKey | "unknown" = admin, id = "admin") => {
    const sender = { address: "nat", userAgent: "guesser", connection: {}, ...from };
    let isEvaluated = false;
    try {
      limit.gate(id, key === "unknown" ? undefined : key, sender)?.evaluate(() => {
        isEvaluated = true;
        return isRight;
      });
    } catch (error) {
      assert.ok(hasCode(error, "too-many-requests") && !isEvaluated);
    }
    return isEvaluated;
  };
  const guess = (from: (at: number) => Partial<Sender>, key?: AccessKey | "unknown") =>
    Array.from({ length: 300 }, (_, at) => send(false, from(at), key)).filter(Boolean).length;
  return { time, limit, send, guess };
}

const anywhere = (at: number) => ({ address: `address ${at}` });
const anyProgram = (at: number) => ({ userAgent: `program ${at}` });

test("Guess limit: a program, an address and all addresses each get their budget, for known and unknown ids alike", () => {
  for (const key of [undefined, "unknown"] as const) {
    const counts = [() => ({}), anyProgram, anywhere].map((from) => setUp().guess(from, key));
    assert.deepEqual(counts, [guessesPerMinute.program, guessesPerMinute.address, guessesPerMinute.shared]);
  }
});

test("Guess limit: the right secret is refused unseen over the limit, and accepted once the budget has refilled", () => {
  const { time, send, guess } = setUp();
  guess(() => ({}));
  assert.equal(send(true), false);
  time.nowMs += 60_000 / guessesPerMinute.program;
  assert.equal(send(true), true);
});

test("Guess limit: an hour of guessing from anywhere gets the documented rate", () => {
  const { time, send } = setUp();
  let evaluated = 0;
  for (; time.nowMs <= 3_600_000; time.nowMs += 250) if (send(false, anywhere(time.nowMs))) evaluated++;
  assert.equal(evaluated, 61 * guessesPerMinute.shared);
});

test("Guess limit: one misconfigured program locks out no other, not even a new one behind the same address", () => {
  const { send, guess } = setUp();
  guess((at) => ({ userAgent: `Boto3/1.40 md/command#s3.${at} m/${at}` }));
  assert.equal(send(true, { userAgent: "rclone" }), true);
});

test("Guess limit: one address locks out no other address, and no other key", () => {
  const { send, guess } = setUp();
  guess(anyProgram);
  assert.equal(send(true, { address: "elsewhere" }), true);
  assert.equal(send(true, {}, newKey(), "app"), true);
});

test("Guess limit: guesses from many addresses lock out only programs that have never sent the right secret", () => {
  const { send, guess } = setUp();
  send(true, { userAgent: "working" });
  send(true, { userAgent: "browser", isDelegated: true });
  guess(anywhere);
  const accepted = ["working", "browser", "new"].filter((userAgent) => send(true, { userAgent }));
  assert.deepEqual(accepted, ["working"]);
});

test("Guess limit: a guesser who poses as working programs is limited too, and their connections keep working", () => {
  const { send, guess } = setUp();
  const connection = {};
  for (let at = 0; at < 100; at++) send(true, anyProgram(at));
  send(true, { ...anyProgram(0), connection });
  assert.equal(
    guess((at) => anyProgram(at % 100)),
    guessesPerMinute.shared,
  );
  assert.equal(send(true, anyProgram(0)), false);
  assert.equal(send(true, { ...anyProgram(0), connection }), true);
});

test("Guess limit: a connection that a guesser shares with a working program gives one extra guess, once", () => {
  const { send } = setUp();
  const connection = {};
  let evaluated = 0;
  for (let round = 0; round < 100; round++) {
    assert.ok(send(true, { connection, userAgent: "working" }));
    if (send(false, { connection })) evaluated++;
  }
  assert.equal(evaluated, guessesPerMinute.program + 1);
});

test("Guess limit: a connection's proof counts for neither another key nor another address", () => {
  const { send, guess } = setUp();
  const [ofOtherKey, ofProxy] = [{}, {}];
  send(true, { connection: ofOtherKey }, newKey(), "app");
  send(true, { connection: ofProxy, address: "working" });
  guess(anywhere);
  assert.deepEqual([send(false, { connection: ofOtherKey }), send(false, { connection: ofProxy })], [false, false]);
});

test("Guess limit: requests for other ids do not reset a key's budget", () => {
  const { send, guess } = setUp();
  guess(anywhere);
  for (let at = 0; at < 2000; at++) send(false, {}, at % 2 === 0 ? "unknown" : newKey(), `id-${at}`);
  assert.equal(guess(anywhere), 0);
});

test("Guess limit: generated secrets are not limited", () => {
  const { limit } = setUp();
  const sender = { address: "nat", userAgent: "", connection: {} };
  assert.equal(limit.gate(newClientId(), undefined, sender), undefined);
  assert.equal(limit.gate("app", { keyId: newClientId() } as AccessKey, sender), undefined);
});

test("Guess limit: a program that another node knows is served, but only with the key that it has proved", () => {
  const [key, otherKey] = [newKey(), newKey()];
  const there = setUp();
  const here = setUp(() => [there.limit.trustedPrograms()]);
  for (const each of [key, otherKey]) here.guess(anywhere, each);
  assert.equal(here.send(true, { userAgent: "working" }, key), false);

  there.send(true, { userAgent: "working" }, key);

  assert.equal(here.send(true, { userAgent: "working" }, otherKey), false);
  assert.equal(here.send(true, { userAgent: "working" }, key), true);
});

test("Guess limit: a node reports a bounded number of programs, and no key displaces another's", () => {
  const { limit, send } = setUp();
  const [before, after] = [newKey(), newKey()];
  for (let at = 0; at < 1000; at++) send(true, anyProgram(at), before);
  send(true, { userAgent: "working" }, after);
  for (let at = 0; at < 1000; at++) send(true, anyProgram(at));
  const here = setUp(() => [limit.trustedPrograms()]);
  here.guess(anywhere, after);

  assert.equal(limit.trustedPrograms().length, maxReportedPrograms);
  assert.equal(here.send(true, { userAgent: "working" }, after), true);
});
