import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { describe, test } from "node:test";
import { problemCodes } from "../../../../node/api/http/problems/problems.ts";
import { startApi } from "../../support/running-api.ts";

describe("documentation pages", async () => {
  const { http } = await startApi();
  const { body: document } = await http.get("/openapi.json");
  const { text: docs, headers } = await http.get("/docs");
  const ids = Array.from(docs.matchAll(/ id="([^"]+)"/g), ([, id]) => id);

  test("/docs lists every operation of the OpenAPI document, with all its parameters, responses and problems", () => {
    assert.match(headers["content-type"] ?? "", /^text\/html/);
    for (const [path, methods] of Object.entries<Record<string, Record<string, never>>>(document.paths)) {
      for (const [method, operation] of Object.entries(methods)) {
        const entry = entryOf(docs, operation["operationId"] ?? "");
        assert.ok(entry.includes(`>${method.toUpperCase()}</span>${path}<`), `${method} ${path}`);
        const parameters: readonly { name: string }[] = operation["parameters"] ?? [];
        for (const { name } of parameters) assert.ok(entry.includes(`<code>${name}</code>`), `${path}: ${name}`);
        const responses = Object.entries<{ description: string }>(operation["responses"] ?? {});
        for (const [status, { description }] of responses) {
          const codes = Array.from(description.matchAll(/^`([a-z-]+)`: /gm), ([, code]) => `${status} ${code}`);
          for (const expected of codes.length > 0 ? codes : [`<dt>${status}</dt>`])
            assert.ok(entry.includes(expected), `${method} ${path}: ${expected}`);
        }
      }
    }
  });

  test("/docs lists every schema of the OpenAPI document, including nested fields", () => {
    for (const [name, schema] of Object.entries<{ properties: object }>(document.components.schemas)) {
      const entry = entryOf(docs, name);
      for (const member of Object.keys(schema.properties)) assert.ok(entry.includes(`<code>${member}</code>`), member);
    }
    assert.ok(entryOf(docs, "ClusterStatus").includes("<code>nodes[].api.port</code>"));
  });

  test("every link on /docs resolves, and none leaves this node", async () => {
    assert.equal(new Set(ids).size, ids.length, "an id occurs twice");
    for (const [, target = ""] of docs.matchAll(/(?:href|src|action)="([^"]*)"/g)) {
      if (target.startsWith("#")) assert.ok(ids.includes(target.slice(1)), target);
      else if (target.startsWith("./problems/"))
        assert.ok(
          problemCodes.some((code) => target.endsWith(`/${code}`)),
          target,
        );
      else assert.ok(target.startsWith("./") && (await http.get(target.slice(1))).status !== 404, target);
    }
  });

  for (const path of ["/docs", "/problems", "/problems/forbidden"]) {
    test(`${path} has no script and one style, and its content security policy allows only that style, by hash`, async () => {
      const page = await http.get(path);
      const [[, style = ""] = [], ...others] = page.text.matchAll(/<style>(.*?)<\/style>/gs);
      assert.deepEqual(others, []);
      assert.doesNotMatch(page.text, /<script|<link|<iframe| style=| on[a-z]+=|javascript:|url\(|@import/);
      const digest = createHash("sha256").update(style).digest("base64");
      const policy = (page.headers["content-security-policy"] ?? "").split(";").map((rule) => rule.trim());
      assert.deepEqual(policy.toSorted(), [
        "base-uri 'none'",
        "default-src 'none'",
        "form-action 'none'",
        "frame-ancestors 'none'",
        `style-src 'sha256-${digest}'`,
      ]);
    });
  }

  test("/docs is compressed for clients that accept gzip", async () => {
    const reply = await http.get("/docs").set("Accept-Encoding", "gzip");
    assert.equal(reply.headers["content-encoding"], "gzip");
    assert.equal(reply.text, docs);
  });
});

/** Returns the section of the page that has this id. */
function entryOf(page: string, id: string): string {
  const entry = page.split('<section class="entry" ').find((part) => part.startsWith(`id="${id}"`));
  assert.ok(entry !== undefined, `${id} is not on the page`);
  return entry;
}
