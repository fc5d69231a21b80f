import assert from "node:assert/strict";
import { test } from "node:test";
import { PieceSize } from "../../../client/upload/piece-size.ts";

/** Sends `count` pieces over a line that Traefik cuts after 60 s, and returns the seconds that each one needs. */
function send(size: PieceSize, bytesPerSecond: number, count: number): readonly number[] {
  return Array.from({ length: count }, () => {
    const seconds = size.bytes / bytesPerSecond;
    if (seconds > 60) size.failed(size.bytes);
    else size.passed(size.bytes, 1000 * seconds);
    return seconds;
  });
}

test("Library: on any line from 150 kbit/s, each piece takes less than a minute and has less than 100 MB", () => {
  for (const bytesPerSecond of [19e3, 1e5, 1e6, 1e7, 1e9]) {
    const size = new PieceSize();
    for (const seconds of send(size, bytesPerSecond, 50)) assert.ok(seconds < 60 && seconds * bytesPerSecond < 1e8);
    assert.ok(size.bytes >= Math.min(10 * bytesPerSecond, 9e7), "and is not needlessly small");
  }
});

test("Library: a line that turns slow costs one piece, and the pieces grow again when it recovers", () => {
  const size = new PieceSize();
  send(size, 1e8, 5);
  const fastBytes = size.bytes;
  assert.equal(send(size, 5e4, 20).filter((seconds) => seconds > 60).length, 1);
  send(size, 1e8, 2);
  assert.equal(size.bytes, fastBytes);
});

test("Library: a size that a proxy has refused is not tried again", () => {
  const size = new PieceSize();
  assert.equal(size.refused(8e6), true);
  send(size, 1e9, 50);
  assert.equal(size.bytes, 4e6);
});
