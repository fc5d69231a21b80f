import { type TestContext, test } from "node:test";
import { type Build, buildCandidate, buildRelease, type Release, skipWithout } from "../builds.ts";
import { assertAllAccepted } from "../differences.ts";
import { startBuild } from "../server.ts";
import { commandBreaks, programOf } from "./commands.ts";
import { declarationsOf, libraryBreaks } from "./library.ts";
import { type ApiDocument, apiBreaks } from "./openapi.ts";

async function documentOf(t: TestContext, build: Build): Promise<ApiDocument> {
  const { ports } = await startBuild(t, build);
  return (await (await fetch(`http://127.0.0.1:${ports.http}/openapi.json`)).json()) as ApiDocument;
}

const comparisons: Record<string, (old: Build, now: Build, t: TestContext) => Promise<Iterable<string>>> = {
  openapi: async (old, now, t) => apiBreaks(await documentOf(t, old), await documentOf(t, now)),
  command: async (old, now) => commandBreaks(await programOf(old), await programOf(now)),
  library: async (old, now) => libraryBreaks(declarationsOf(old), declarationsOf(now)),
};

export function testInterfaces(release: Release): void {
  for (const [name, compare] of Object.entries(comparisons))
    test(`Interfaces, ${name}: nothing of ${release} is gone or narrower`, {
      skip: skipWithout(release),
    }, async (t) => {
      const breaks = await compare(buildRelease(release), buildCandidate(), t);
      assertAllAccepted(
        release,
        Array.from(breaks, (each) => ({ summary: `${name} ${each}` })),
      );
    });
}
