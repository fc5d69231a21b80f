import { describe, test } from "node:test";
import { filesOfManual, runnableBlocksOf } from "../../manual/script.ts";
import { buildRelease, lastRelease as release, skipWithout } from "../builds.ts";
import { compareCommands } from "./compare.ts";
import { pagesOf } from "./pages.ts";
import { commandsInProse } from "./prose.ts";

describe(`The commands of the manual of ${release} still work`, {
  skip: skipWithout(release),
  concurrency: 2,
}, async () => {
  const { root } = buildRelease(release);
  const pages = await pagesOf(release);
  test("in prose", (t) => compareCommands(t, release, {}, [commandsInProse]));
  for (const file of filesOfManual(root)) {
    const page = pages[file] ?? {};
    const blocks = runnableBlocksOf(root, file, page);
    if (blocks.length > 0) test(file, (t) => compareCommands(t, release, page, blocks));
  }
});
