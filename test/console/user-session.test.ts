/** Tests of a user's session in the console, against a real node and without a browser. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { presetActions, type Right } from "../../client/base/rights.ts";
import { InProcessServer } from "../server/in-process-server.ts";
import { until } from "../support/until.ts";
import { FakePage } from "./support/fake-page.ts";

const page = await FakePage.open();
const state = await import("../../console/state/session.ts");
const { hasFullAccess, may, mayAnywhere } = await import("../../console/state/access/own-key.ts");
const { pages } = await import("../../console/state/pages.ts");
const { readPublicFolders } = await import("../../console/state/files/public-folders.ts");
const { describePublic } = await import("../../console/rules/describe.ts");

const password = "first password";

test("Console: a user's session", async (t) => {
  const server = await InProcessServer.create(t);
  await server.start();
  const signInAs = async (name: string, rights: Right[] = []) => {
    state.endpoints.value = [server.apiUrl];
    await server.client().addUser({ name, password, rights });
    await state.signInClient({ clientId: name, secret: password });
    return state.client.value ?? assert.fail("not signed in");
  };
  const views = () => pages.value.map(({ view }) => view);

  await t.test("offers only the actions and pages that the rights allow", async () => {
    await signInAs("reader", [{ prefix: "photos/", actions: presetActions.read }]);
    assert.deepEqual(
      [may("get", "photos/a"), may("get", "docs/a"), may("add", "photos/a"), mayAnywhere("list"), mayAnywhere("add")],
      [true, false, false, true, false],
    );
    assert.deepEqual(views(), ["files", "access"]);
    await signInAs("nobody");
    assert.deepEqual(views(), ["files", "access"]);
    await signInAs("everything", [{ prefix: "/", actions: presetActions.full }]);
    assert.deepEqual(views(), ["files", "trash", "buckets", "access"]);
    assert.equal(hasFullAccess.value, false);
  });

  await t.test("calls no folder private in which a Deny hides what is public", async () => {
    const owner = server.client();
    await owner.publish("taxes/", {});
    const rights = [{ prefix: "/", actions: presetActions.full }];
    await owner.policies.set("no-taxes", { folders: { rights, denied: ["taxes/"] } });
    await owner.addUser({ name: "denied", password, policies: ["no-taxes"] });
    await state.signInClient({ clientId: "denied", secret: password });
    await readPublicFolders([""]);
    const hidden = "Not shown to this key";
    assert.deepEqual(["", "taxes/", "taxes/2025/", "docs/"].map(describePublic), [hidden, hidden, hidden, "Private"]);
  });

  await t.test("outlasts a change of password, although the old token is refused meanwhile", async () => {
    const before = await signInAs("ana");
    const changing = state.changePassword({ current: password, password: "second password" });
    const refusal = await server
      .client({ id: "ana", secret: "not the password" })
      .account()
      .catch((error: unknown) => error);
    state.signOutIfUnauthenticated(refusal);
    assert.equal(state.owner.value, "ana");
    await changing;
    await assert.rejects(before.account(), state.isUnauthenticated);
    assert.equal((await state.client.value?.account())?.user, "ana");
    state.signOutIfUnauthenticated(refusal);
    assert.equal(state.owner.value, undefined);
  });

  await t.test("ends on the node at sign-out, which spares a sign-in that follows at once", async () => {
    const before = await signInAs("bruno");
    state.signOut();
    await state.signInClient({ clientId: "bruno", secret: password });
    await assert.rejects(before.account(), state.isUnauthenticated);
    assert.equal((await state.client.value?.account())?.user, "bruno");
  });

  await t.test("ends in the browser if no node answers, and says so", async () => {
    await signInAs("carla");
    page.isOffline = true;
    state.endpoints.value = [location.origin];
    state.signOut();
    assert.equal(state.owner.value, undefined);
    await until("the sign-out is reported as unconfirmed", () => state.isSignOutUnconfirmed.value);
  });
});
