import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { DepositoClient } from "../../../client/index.ts";
import { startApi } from "../../api/support/running-api.ts";
import { useCheapKeyDerivation } from "../../support/cheap-key-derivation.ts";

useCheapKeyDerivation();

const password = "the first password";
const change = { current: password, password: "the second password" };

describe("Library: a call that revokes its own credentials", async () => {
  const api = await startApi();
  const endpoints = [`http://127.0.0.1:${api.port}`];
  const owner = new DepositoClient({ endpoints, ...api.client });
  const clientOf = (clientId: string, secret: string) => new DepositoClient({ endpoints, clientId, secret });
  /** Adds a user, and returns a session whose responses without a body go through `alter`. */
  const signIn = async (name: string, alter: () => Promise<Response>) => {
    await owner.addUser({ name, password });
    const { token } = await clientOf(name, password).openSession();
    const altered: typeof fetch = async (url, init) => {
      const response = await fetch(url, init);
      return response.status === 204 ? await alter() : response;
    };
    return new DepositoClient({ endpoints, clientId: name, secret: token, fetch: altered });
  };
  const faults = {
    lost: () => Promise.reject(new TypeError("fetch failed")),
    stripped: async () => new Response(null, { status: 204 }),
  };

  for (const [fault, alter] of Object.entries(faults))
    test(`succeeds although its response was ${fault}`, async () => {
      await (await signIn(`${fault}-out`, alter)).endSessions();
      await (await signIn(`${fault}-password`, alter)).changePassword(change);
      await clientOf(`${fault}-password`, change.password).account();
    });

  test("fails if the credentials were revoked before, or the new password does not work", async () => {
    const session = await signIn("reset", async () => {
      await owner.setUser("reset", { password: "the owner's choice" });
      return await faults.lost();
    });
    await assert.rejects(session.changePassword(change), { slug: "unauthenticated" });
    await assert.rejects(session.endSessions(), { slug: "unauthenticated" });
  });
});
