import assert from "node:assert/strict";
import { test } from "node:test";
import { examples } from "../support/long-form.ts";
import { testSeed } from "../support/test-seed.ts";
import { type HistorySetup, RandomHistory } from "./support/random-history.ts";
import { randomWalk } from "./support/random-walk.ts";
import { runShortTerms } from "./support/short-terms.ts";

// Random histories, each reproducible from its seed and checked after every step.
// DEPOSITO_TEST_SEED=123 begins with that seed, and DEPOSITO_TEST_SEEDS=5000 runs that many of each kind.

const kinds = ["elections", "commits", "reads", "changes", "losses"] as const;
type Explored = Partial<Record<(typeof kinds)[number], number>>;

/** Runs `many` histories in a long run and `few` in a short one, and asserts that they produced enough events. */
function explore(
  what: Omit<HistorySetup, "seed">,
  {
    many,
    few = Math.ceil(many / 12),
    least,
  }: { readonly many: number; readonly few?: number; readonly least: Explored },
  play: (history: RandomHistory) => void,
): void {
  const seeds = Number(process.env["DEPOSITO_TEST_SEEDS"] ?? examples(few, many));
  const total = { elections: 0, commits: 0, reads: 0, changes: 0, losses: 0 };
  for (let seed = testSeed; seed < testSeed + seeds; seed += 1) {
    const history = new RandomHistory({ ...what, seed });
    try {
      play(history);
    } catch (cause) {
      throw new Error(`${JSON.stringify({ ...what, seed })}: ${String(cause)}`, { cause });
    }
    const { elections, confirmedReads: reads, highestCommitted: commits, changes } = history.checker;
    const reached = { elections, commits, reads, changes, losses: history.losses };
    for (const kind of kinds) total[kind] += reached[kind];
  }
  const isEnough = kinds.every((kind) => total[kind] >= ((least[kind] ?? 0) * seeds) / many / 3);
  // A few seeds that nobody chose may well produce less.
  assert.ok(isEnough || (testSeed !== 1 && seeds < many), JSON.stringify(total));
}

for (const [title, { many, steps, ...members }, least] of [
  ["of three nodes", { voters: 3, spares: 0, many: 150, steps: 1500 }, { elections: 200, reads: 1500, commits: 3000 }],
  ["of five nodes", { voters: 5, spares: 0, many: 40, steps: 2000 }, { elections: 50, reads: 300, commits: 600 }],
  [
    "with changing members",
    { voters: 3, spares: 3, many: 60, steps: 2000 },
    { elections: 60, reads: 300, commits: 1000, changes: 30 },
  ],
] as const)
  test(`Raft: random histories ${title} keep every safety property, and end healthy`, () => {
    explore(members, { many, least }, (history) => {
      randomWalk(history, steps);
      history.assertRecovers();
    });
  });

for (const [title, members, least] of [
  ["in a group of three", { voters: 3, spares: 0 }, { elections: 1000, reads: 500, commits: 3000 }],
  ["in a group of five", { voters: 5, spares: 0 }, { elections: 1000, reads: 500, commits: 3000 }],
  ["with changing members", { voters: 3, spares: 3 }, { elections: 600, reads: 500, commits: 3000, changes: 300 }],
] as const)
  test(`Raft: short terms ${title} keep every safety property, and end healthy`, () => {
    explore(members, { many: 100, least }, (history) => {
      runShortTerms(history, 80);
      history.assertRecovers();
    });
  });

/** Runs histories on disks that write in the same steps as the real stores, and that lose synced data. */
function lose(
  { voters, losers: diskLoss }: { readonly voters: number; readonly losers: "one" | "many" },
  many: number,
  play: (history: RandomHistory) => void,
): void {
  const least = { elections: 3 * many, commits: 3 * many, losses: many };
  explore({ voters, spares: 0, diskLoss }, { many, few: Math.ceil(many / 4), least }, play);
}

for (const voters of [3, 5]) {
  test(`Losses: if one of ${voters} disks at a time loses data, the group stays safe and commits again`, () => {
    lose({ voters, losers: "one" }, 25, (history) => {
      if (history.happens(0.5)) randomWalk(history, 1000);
      else runShortTerms(history, 60);
      history.assertRecovers();
    });
  });

  test(`Losses: if one of ${voters} disks at a time loses data, an idle group recovers all ${voters} voters`, () => {
    lose({ voters, losers: "one" }, 60, (history) => {
      runShortTerms(history, 5 + history.randomInt(30));
      history.assertRecoversIdle();
    });
  });

  test(`Losses: if all ${voters} disks lose data, no node that lacks a committed entry becomes leader`, () => {
    lose({ voters, losers: "many" }, 20, (history) => {
      if (history.happens(0.3)) randomWalk(history, 1000);
      else runShortTerms(history, 60);
      history.assertStaysSafe();
    });
  });
}
