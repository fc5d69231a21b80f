import assert from "node:assert/strict";
import { test } from "node:test";
import { parseHttpDate } from "../../../node/api/headers/http-date.ts";

const now = Date.UTC(2026, 11, 20);

test("HTTP dates: all three formats of RFC 9110 §5.6.7 parse to the same time", () => {
  const moment = Date.UTC(1994, 10, 6, 8, 49, 37);
  for (const text of ["Sun, 06 Nov 1994 08:49:37 GMT", "Sunday, 06-Nov-94 08:49:37 GMT", "Sun Nov  6 08:49:37 1994"])
    assert.equal(parseHttpDate(text, now), moment, text);
});

test("HTTP dates: UTC and numeric zone offsets are accepted", () => {
  const moment = Date.UTC(1994, 10, 6, 8, 49, 37);
  for (const time of ["08:49:37 UTC", "08:49:37 +0000", "10:49:37 +0200", "05:19:37 -0330"])
    assert.equal(parseHttpDate(`Sun, 06 Nov 1994 ${time}`, now), moment, time);
});

test("HTTP dates: a two-digit year is at most 50 years in the future", () => {
  const yearOf = (text: string) => new Date(parseHttpDate(text, now) ?? Number.NaN).getUTCFullYear();
  assert.equal(yearOf("Saturday, 19-Dec-76 00:00:00 GMT"), 2076);
  assert.equal(yearOf("Monday, 21-Dec-76 00:00:00 GMT"), 1976);
  assert.equal(yearOf("Sunday, 20-Dec-26 00:00:00 GMT"), 2026);
});

test("HTTP dates: other formats are refused, in linear time", () => {
  for (const text of [
    "",
    "2026-12-20",
    "sun, 06 Nov 1994 08:49:37 GMT",
    "Sun, 6 Nov 1994 08:49:37 GMT",
    "Sun, 06 Nov 1994 08:49:37 CET",
    "Sun, 06 Nov 1994 08:49:37",
    "Sun, 31 Nov 1994 08:49:37 GMT",
    " ".repeat(16_000),
  ])
    assert.equal(parseHttpDate(text, now), undefined, text.slice(0, 40));
});
