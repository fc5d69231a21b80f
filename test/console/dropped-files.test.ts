/** Tests how the console reads a dropped folder. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { droppedFiles } from "../../console/state/transfers/dropped-files.ts";

test("Console: a dropped folder with an unreadable file is rejected, and the error names that file", async () => {
  const fileOf = (name: string, isReadable: boolean) => ({
    isFile: true,
    fullPath: `/photos/${name}`,
    file: (resolve: (file: File) => void, reject: (error: Error) => void) =>
      isReadable ? resolve(new File([name], name)) : reject(new Error("not allowed")),
  });
  const drop = (...files: readonly object[]) => {
    const parts = [files, []];
    const reader = { readEntries: (resolve: (some: unknown) => void) => resolve(parts.shift()) };
    const folder = { isFile: false, isDirectory: true, fullPath: "/photos", createReader: () => reader };
    return droppedFiles({ items: [{ webkitGetAsEntry: () => folder }] } as unknown as DataTransfer);
  };
  const whole = await drop(fileOf("a", true), fileOf("b", true));
  assert.deepEqual(
    whole.map(({ path }) => path),
    ["photos/a", "photos/b"],
  );
  await assert.rejects(drop(fileOf("a", true), fileOf("b", false)), /^Error: \/photos\/b: not allowed$/);
});

test("Console: of a dropped folder, only the innermost empty folders get a marker", async () => {
  const folderOf = (fullPath: string, ...entries: readonly object[]) => {
    const parts = [entries, []];
    const reader = { readEntries: (resolve: (some: unknown) => void) => resolve(parts.shift()) };
    return { isFile: false, isDirectory: true, fullPath, createReader: () => reader };
  };
  const file = {
    isFile: true,
    fullPath: "/a/f",
    file: (resolve: (file: File) => void) => resolve(new File(["f"], "f")),
  };
  const top = folderOf("/a", file, folderOf("/a/b", folderOf("/a/b/c")));
  const dropped = await droppedFiles({ items: [{ webkitGetAsEntry: () => top }] } as unknown as DataTransfer);
  assert.deepEqual(
    dropped.map(({ path, file: { size } }) => [path, size]),
    [
      ["a/f", 1],
      ["a/b/c/", 0],
    ],
  );
});
