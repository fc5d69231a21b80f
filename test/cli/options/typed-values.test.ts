/** Gives every option that takes a time, a period or a size the forms of Europe, the United States and Brazil. */

import assert from "node:assert/strict";
import { test } from "node:test";
import type { Command, Option } from "commander";
import { DeletingPeriod } from "../../../cli/options/deleting-period.ts";
import { parseTime } from "../../../cli/options/time.ts";
import { createProgram } from "../../../cli/program.ts";
import type { TimeSpan } from "../../../client/display/typed-time.ts";
import { parseQuota } from "../../../node/server/lend/open-loan.ts";
import { readMemoryLimit } from "../../../node/server/settings/memory-limit.ts";

process.env["TZ"] = "America/Sao_Paulo";

/** What a text means, or the readings that its refusal must offer. */
type Forms<Meaning> = Readonly<Record<string, Meaning | readonly string[]>>;

const day = "2025-12-13T00:00-03:00";
const evening = "2025-12-13T18:00-03:00";
const all = <Meaning>(meaning: Meaning, ...texts: string[]) => Object.fromEntries(texts.map((text) => [text, meaning]));

const times: Forms<string> = {
  ...all(day, "2025-12-13", "2025/12/13", "13/12/2025", "13.12.2025", "13.12.25", "12/13/2025", "12/13/25"),
  ...all(
    day,
    "Dec 13, 2025",
    "December 13 2025",
    "13-Dec-2025",
    "13Dec2025",
    "13 dez 2025",
    "13 de dezembro de 2025",
    "13. Dezember 2025",
  ),
  ...all(
    evening,
    "2025-12-13T18:00",
    "2025-12-13 18:00:00",
    "13/12/2025 18:00",
    "12/13/2025, 6:00 PM",
    "Dec 13 2025 6pm",
  ),
  ...all(
    evening,
    "2025-12-13T21:00Z",
    "2025-12-13T22:00+01:00",
    "2025-12-13 18:00:00 -0300",
    "2025-12-13T21:00:00.000Z",
  ),
  ...all(evening, "Sat, 13 Dec 2025 21:00:00 GMT", "Sat Dec 13 18:00:00 -03 2025", "Dec 13 2025 4:00 PM EST"),
  "5/5/2025": "2025-05-05T00:00-03:00",
  "12/13/2025 12:30 AM": "2025-12-13T00:30-03:00",
  // The clocks went forward at this midnight.
  "2018-11-04": "2018-11-04T01:00-02:00",
  "2018-11-04T00:30": "2018-11-04T01:30-02:00",
  // They went back, so this time came twice.
  "2018-02-17 23:30": "2018-02-17T23:30-02:00",
  ...all(["2025-12-05", "2025-05-12"], "05.12.2025", "5/12/25", "05/12/2025", "05-12-2025"),
  "5/12/2025 6pm": ["2025-12-05T18:00", "2025-05-12T18:00"],
  ...all(["2025-12-01", "2025-12-31"], "Dec 2025"),
  "13-12-25": ["2025-12-13", "2013-12-25"],
  ...all(["2026-01-03", "2025-01-03"], "Jan 3", "3 jan"),
  ...all([], "2025-2-30", "2025-02-30T10:00", "31/04/2025", "2025-13-12", "2025-12-13 25:00"),
  ...all([], "5/12", "5.12", "2", "2025", "20251213", "photos 1", "18:00", "3 jui 2025"),
  ...all(
    [],
    "2025-12-13 18:00 BRT",
    "2025-12-13 18:00 CET",
    "2025-12-13 18.30",
    "2025-12-13 18h",
    "1.5h",
    "1,5d",
    "6mo",
    "1y",
  ),
  "1M": ["1min", "30d"],
};

/** In seconds. */
const periods: Forms<number> = {
  "90s": 90,
  "12h": 43_200,
  ...all([], "1M", "6mo", "1y", "1a", "1w", "1,5h", "1,000s", "1.000d", "1:30", "7", "7 dias", "-1h"),
};

const sizes: Forms<number> = {
  ...all(1.5 * 2 ** 30, "1.5GB", "1,5GB", "1,5 GiB", "1.50g", "1536M", "1610612736"),
  ...all(2 ** 29, "0.500GB", "0,500GB"),
  // A script has computed these.
  "858993459.2": 858_993_459,
  "1.1250GiB": 1.125 * 2 ** 30,
  "1,000MB": ["1000MB", "1MB"],
  ...all([], "1.5", "0,4", "1.000", "1.000.000", "1,000.5MB", "1 000MB", "5Go", "10Mbit", "1e9", "-1G", "0.0001K"),
};

/** For an option whose name gives the unit. */
const counts: Forms<number> = { 30: 30, ...all([], "1.000", "1,000", "1,5", "1.5", "1m", "1M", "6mo", "1e2") };

interface Found {
  readonly name: string;
  readonly option: Option;
  readonly placeholder: string;
}

function optionsOf(command: Command, path: readonly string[] = []): Found[] {
  const own = command.options.flatMap((option) => {
    const [, placeholder] = /[<[](.*)[>\]]/.exec(option.flags) ?? [];
    return placeholder === undefined ? [] : [{ name: [...path, option.long].join(" "), option, placeholder }];
  });
  return [...own, ...command.commands.flatMap((each) => optionsOf(each, [...path, each.name()]))];
}

const options = optionsOf(await createProgram());
const parserOf =
  ({ name, option }: Found) =>
  (text: string): unknown =>
    (option.parseArg ?? assert.fail(`${name} has no parser`))(text, undefined);

/** Checks the meaning of each form. Each reading that a refusal offers must be accepted. */
function check<Meaning>(
  name: string,
  forms: Forms<Meaning>,
  read: (text: string) => unknown,
  expected = (meaning: Meaning): unknown => meaning,
): void {
  for (const [text, meaning] of Object.entries(forms)) {
    const label = `${name} ${text}`;
    if (!Array.isArray(meaning)) {
      assert.equal(read(text), expected(meaning as Meaning), label);
      continue;
    }
    const offersReadings = (error: Error) => meaning.every((reading: string) => error.message.includes(reading));
    assert.throws(
      () => read(text),
      (error: Error) => !(error instanceof assert.AssertionError) && offersReadings(error),
      label,
    );
    for (const reading of meaning) read(reading);
  }
}

type Kind = "time" | "period" | "size" | "count";

function kindOf({ placeholder, option }: Found): Kind | undefined {
  if (/^(?:size|bytes)$/.test(placeholder)) return "size";
  if (/^(?:seconds|days)$/.test(placeholder)) return "count";
  if (!/^(?:time|duration)$/.test(placeholder)) return undefined;
  return /^--(?:as-of|before|changed-since)$/.test(option.long ?? "") ? "time" : "period";
}

function ofKind(kind: Kind): Found[] {
  const found = options.filter((each) => kindOf(each) === kind);
  assert.notEqual(found.length, 0);
  return found;
}

test("Typed values: an option that speaks of a time, a period or a size has a placeholder that the tables cover", () => {
  const speaksOfOne = ({ placeholder, option }: Found) =>
    /time|date|day|hour|minute|second|\bage|period|duration|size|bytes|rate/.test(placeholder) ||
    /\b\d+(?:ms|[smhd]|[KMGT]i?B)\b|\d{4}-\d\d-\d\d|how (?:long|often)/.test(option.description);
  const others = options.filter((each) => kindOf(each) === undefined && speaksOfOne(each)).map(({ name }) => name);
  // Both hand the period within their value to the parser of `rule set --versions`.
  assert.deepEqual(others, ["rule set --after", "rule set --lock"]);
});

test("Typed values: no option misreads a time", (t) => {
  t.mock.timers.enable({ apis: ["Date"], now: Date.parse("2026-02-01T12:00Z") });
  for (const found of ofKind("time")) {
    const parse = parserOf(found);
    const isEnd = found.option.long === "--as-of" && found.name !== "revert --as-of";
    const read = (text: string) => {
      const value = parse(text) as Date | TimeSpan;
      const time = value instanceof Date ? value : value.start;
      // An option that takes the end of a day or a minute must still name the same day or minute.
      const lateMs = time.getTime() - parseTime(text).getTime();
      assert.ok(isEnd ? lateMs >= 0 && lateMs < 86_400_000 : lateMs === 0, `${found.name} ${text}`);
      return time.getTime() - lateMs;
    };
    check(found.name, times, read, Date.parse);
  }
});

test("Typed values: a month bounds --before and --changed-since at its local start, and is no state for --as-of", () => {
  for (const found of ofKind("time")) {
    const month = found.option.long === "--as-of" ? ["2025-12-01", "2025-12-31"] : "2025-12-01T00:00-03:00";
    check(found.name, { "2025-12": month, "2025-13": [] }, (text) => Number(parserOf(found)(text)), Date.parse);
  }
});

test("Typed values: a date and yesterday are whole local days, whose end every --as-of takes for a backup", (t) => {
  t.mock.timers.enable({ apis: ["Date"], now: Date.parse("2025-12-14T23:30-03:00") });
  for (const found of ofKind("time"))
    for (const text of ["2025-12-13", "13/12/2025", "yesterday"]) {
      const value = parserOf(found)(text) as Date | TimeSpan;
      const time = value instanceof Date ? value : value.isDay && value.end;
      assert.deepEqual(
        time,
        new Date(found.option.long === "--as-of" ? "2025-12-13T23:59:59.999-03:00" : day),
        found.name,
      );
    }
});

test("Typed values: no option misreads a period", () => {
  for (const found of ofKind("period")) {
    const parse = parserOf(found);
    // Options count in milliseconds, seconds or days.
    const hour = Number(parse("1h"));
    assert.ok([3_600_000, 3600, 1 / 24].includes(hour), found.name);
    const minutes = found.option instanceof DeletingPeriod ? { "6m": ["6min", "180d"], "6min": 360 } : { "6m": 360 };
    check<number>(found.name, { ...periods, ...minutes }, (text) => Math.round((3600 * Number(parse(text))) / hour));
  }
  for (const found of ofKind("count")) check(found.name, counts, parserOf(found));
});

test("Typed values: no option or variable misreads a size, and only a server keeps starting with 1.000MB", () => {
  const warnings: string[] = [];
  const warn = (warning: string) => warnings.push(warning) > 0;
  const readers: Record<string, (text: string) => unknown> = {
    // The server reads the quota of `lend`, which the menu passes too.
    "lend --quota": (text) => parseQuota(text, warn),
    DEPOSITO_MEMORY_LIMIT: (text) => {
      const limit = readMemoryLimit({ DEPOSITO_MEMORY_LIMIT: text }, 0);
      if (limit?.warning !== undefined) warn(limit.warning);
      return limit?.sizeBytes;
    },
  };
  const refused = { "1.125GiB": ["1125GiB", "1.1250GiB"], ...all(["1000MB", "1MB"], "1.000MB", "1.000 MB") };
  for (const found of ofKind("size"))
    if (!(found.name in readers)) check<number>(found.name, { ...sizes, ...refused }, parserOf(found));
  for (const [name, read] of Object.entries(readers)) {
    check(name, { ...sizes, "1.125GiB": 1.125 * 2 ** 30, ...all(2 ** 20, "1.000MB", "1.000 MB") }, read);
    assert.equal(warnings.length, 3, name);
    assert.match(warnings.splice(0)[1] ?? "", /1\.000MB, which is read as 1MB, not as 1000MB/, name);
  }
});

test("Typed values: each period either refuses a bare m, or deletes no more for being short", () => {
  const harmless = /^.* --(?:expires|copy-every|warn-after|backup-every|min-duration|as-of|changed-since)$/;
  for (const { name, option } of [...ofKind("period"), ...ofKind("time")])
    assert.notEqual(option instanceof DeletingPeriod, harmless.test(name), name);
  const forget = options.find(({ name }) => name === "remote forget --before") ?? assert.fail();
  check(forget.name, { "6m": ["6min", "180d"] }, parserOf(forget));
});
