import assert from "node:assert/strict";
import { test } from "node:test";
import { s3Operations } from "../../inputs/support/source-names.ts";
import { http, s3 } from "../requests.ts";
import { startNodes } from "../server.ts";

test("Access: every operation of both APIs declares its actions", async (t) => {
  const nodes = await startNodes();
  t.after(() => nodes.close());

  const routes = nodes.httpRoutes.filter(({ auth }) => auth === "client" || auth === "either");
  const withoutActions = routes.filter(({ actions }) => actions.length === 0);
  assert.deepEqual(
    [...new Set(withoutActions.map(({ path }) => path.split("/")[2] ?? ""))].toSorted(),
    [
      "clients",
      "folder-links",
      "groups",
      "keys",
      "link",
      "password",
      "policies",
      "remotes",
      "requests",
      "sessions",
      "users",
    ],
    "only a route that reads and changes no file may have no action",
  );

  // Only an operation's declaration can put an action into the refusal.
  const nobody = { clientId: "nobody", secret: "the password of nobody" };
  await nodes.send(http("POST", "users", { name: nobody.clientId, password: nobody.secret, rights: [] }));
  const operations = s3Operations();
  assert.ok(operations.includes("s3 PUT /{bucket}/{key}?retention"));
  for (const operation of operations) {
    const [, method = "", path = ""] = operation.replaceAll(/[{}]/g, "").split(" ");
    const { status, text } = await nodes.sendAs(s3(method, path.slice(1)), nobody);
    assert.equal(status, 403, operation);
    if (method !== "HEAD") assert.match(text, /s3:\w+ is refused/, operation);
  }
});
