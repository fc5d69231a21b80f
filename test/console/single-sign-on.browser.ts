/** Browser test of the sign-in through a real OpenID provider, behind nginx with TLS and under a path. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { InProcessServer, root, rootVariables } from "../server/in-process-server.ts";
import { lacksNginx, startNginx } from "../support/nginx.ts";
import { openidVariables, startOidcProvider } from "../support/oidc-provider.ts";
import { ConsoleUser, openBrowser } from "./support/console-user.ts";

test("Console: single sign-on", { skip: lacksNginx }, async (t) => {
  const browser = await openBrowser(t);
  const server = await InProcessServer.create(t);
  const [base = ""] = (await startNginx(t, [{ upstreamPort: server.ports.api, path: "/store" }])).urls;
  const provider = await startOidcProvider({
    redirectUris: [`${base}/oauth_callback`],
    people: {
      ana: { preferred_username: "Ana Lima", policy: ["readwrite"] },
      bob: { preferred_username: "<b>Bob</b>" },
    },
  });
  await server.start({
    ...rootVariables(),
    ...openidVariables(provider),
    MINIO_IDENTITY_OPENID_DISPLAY_NAME: "Example ID",
  });
  await server.client().put("docs/report.txt", "text");
  const open = (locale = "en-GB") =>
    ConsoleUser.open(browser, new URL(base).origin, { ignoreHTTPSErrors: true, locale }, "/store/console#/files/docs/");
  const signIn = async ({ page }: ConsoleUser, login: string) => {
    await page.getByRole("button", { name: "Example ID" }).click();
    await page.locator("[name=login]").fill(login);
    await page.locator("[name=password]").fill("any");
    await page.getByRole("button", { name: "Sign-in" }).click();
    await page.getByRole("button", { name: "Continue" }).click();
  };

  await t.test("a person returns to the same folder, under their name, and no URL has the token", async () => {
    const ana = await open();
    const { page } = ana;
    const urls: string[] = [];
    page.on("request", (request) => urls.push(request.url()));
    await page.getByRole("button", { name: "Sign in with Example ID" }).waitFor();
    await ana.assertAccessible();
    await ana.screenshot("single-sign-on");
    await signIn(ana, "ana");
    await page.getByRole("link", { name: "report.txt" }).waitFor();
    assert.equal(page.url(), `${base}/console#/files/docs/`);
    await page.reload();
    await page.getByRole("button", { name: "Ana Lima" }).click();
    await ana.screenshot("single-sign-on-menu");
    assert.equal(await page.getByRole("button", { name: "Change password" }).count(), 0);
    const [, token = ""] = /"token":"([^"]+)/.exec(await page.evaluate(() => Object.values(localStorage).join())) ?? [];
    assert.deepEqual(
      urls.filter((url) => url.includes(token)),
      [],
    );
  });

  await t.test("somebody else's callback signs nobody in, even with its cookie planted", async () => {
    const victim = await open();
    const url = await victim.page.evaluate(async (baseUrl) => {
      const request = {
        method: "POST",
        headers: { "content-type": "application/json" },
        body: JSON.stringify({ baseUrl }),
      };
      return ((await (await fetch(`${baseUrl}/v1/sign-in/start`, request)).json()) as { url: string }).url;
    }, base);
    await victim.page.goto(await provider.signIn(url, "ana"));
    await victim.page.getByRole("alert").getByText("was not started in this browser").waitFor();
    await victim.signInAsClient({ clientId: root.id, secret: root.secret });
  });

  await t.test("somebody without a policy is told so, and their name stays text", async () => {
    const bob = await open("pt-BR");
    await signIn(bob, "bob");
    await bob.page.getByText("Não foi possível entrar com Example ID.").waitFor();
    await bob.page.getByText("Sua conta não tem direitos neste servidor.").waitFor();
    await bob.page.getByText("Detalhes técnicos").click();
    await bob.page.getByText("<b>Bob</b> has no policy").waitFor();
    await bob.screenshot("single-sign-on-refused");
  });
});
