import assert from "node:assert/strict";
import dns, { Resolver } from "node:dns";
import { createServer } from "node:net";
import os from "node:os";
import { after, test } from "node:test";
import { promisify } from "node:util";
import { SMTPServer, type SMTPServerOptions } from "smtp-server";
import { quoteAnswer } from "../../../node/api/notifications/quote-answer.ts";
import { createSender } from "../../../node/api/notifications/send.ts";
import { createHttpPost } from "../../../node/service/events/http-post.ts";
import { parseTarget } from "../../../node/service/notifications/target.ts";
import { listenOnFreePort } from "../../support/listen-on-free-port.ts";
import { ManualClock } from "../../support/manual-clock.ts";
import { startHttpReceiver, startMailServer } from "../../support/notify-receivers.ts";
import { until } from "../../support/until.ts";

/** Reaches 127.0.0.1, but does not count as this machine. */
const otherMachine = "[::ffff:7f00:1]";

function send(url: string, quotesAnswer = true): Promise<string | undefined> {
  const notice = { cluster: "home", machine: "nas", isRehearsal: false, news: undefined, quotesAnswer };
  return createSender({ postEvent: createHttpPost(), clock: new ManualClock() })(parseTarget(url), notice);
}

/** Its certificate is self-signed. */
async function startRelay(options: SMTPServerOptions = {}) {
  const seen: string[] = [];
  const smtp = new SMTPServer({
    authOptional: true,
    allowInsecureAuth: true,
    disableReverseLookup: true,
    onAuth: (_, __, done) => done(null, { user: seen.push("login") }),
    onData: (stream, { secure }, done) =>
      void stream.resume().on("end", () => done(null, `${seen.push(secure ? "tls" : "plain")}`)),
    ...options,
  }).on("error", () => undefined);
  // Node crashes if the server's TLS outlives a socket that `listenOnFreePort` destroys, so let the connections end first.
  after(() =>
    until("the relay is idle", async () => (await promisify(smtp.server.getConnections).call(smtp.server)) === 0),
  );
  return { seen, end: `:${await listenOnFreePort(smtp.server)}?to=ana@example.org` };
}

test("Mail: a certificate is not checked while no password leaves the machine", async () => {
  const { seen, end } = await startRelay();
  for (const start of [otherMachine, "127.0.0.1", "nas:hidden@127.0.0.1"])
    assert.equal(await send(`smtp://${start}${end}`), undefined);
  assert.deepEqual(seen, ["tls", "tls", "login", "tls"]);
});

test("Mail: a password goes to another machine only with a trusted certificate, and so does smtps", async () => {
  for (const [start, options, reason] of [
    [`smtp://nas:hidden@${otherMachine}`, {}, /certificate/],
    [`smtp://nas:hidden@${otherMachine}`, { disabledCommands: ["STARTTLS"] }, /only over TLS/],
    ["smtps://127.0.0.1", { secure: true }, /certificate/],
  ] satisfies [string, SMTPServerOptions, RegExp][]) {
    const { seen, end } = await startRelay(options);
    assert.match((await send(start + end)) ?? "", reason);
    assert.deepEqual(seen, []);
  }
});

test("Mail: a name server cannot send the password for localhost to another machine", async (t) => {
  const { seen, end } = await startRelay();
  const answer = (_: string, done: (error: null, addresses: string[]) => void) => done(null, ["127.0.0.1"]);
  const queries = (["resolve4", "resolve6"] as const).map((name) => t.mock.method(Resolver.prototype, name, answer));
  t.mock.method(os, "networkInterfaces", () => ({}));
  assert.equal(await send(`smtp://nas:hidden@localhost${end}`), undefined);
  assert.deepEqual(
    [seen, queries.map(({ mock }) => mock.callCount())],
    [
      ["login", "tls"],
      [0, 0],
    ],
  );
});

test("Mail: a name that only looks like a loopback address gets no password without a trusted certificate", async (t) => {
  const { seen, end } = await startRelay();
  const answer = (_: string, done: (error: null, addresses: string[]) => void) => done(null, ["127.0.0.1"]);
  for (const name of ["resolve4", "resolve6"] as const) t.mock.method(Resolver.prototype, name, answer);
  t.mock.method(dns, "lookup", () => assert.fail("asked the system's resolver"));
  // Nodemailer asks the name server only on a machine with a network.
  t.mock.method(os, "networkInterfaces", () => ({ eth0: [{ family: "IPv4", internal: false }] }));
  for (const host of ["127.0.0.999", "127.1"])
    assert.match((await send(`smtp://nas:hidden@${host}${end}`)) ?? "sent", /certificate/, host);
  assert.deepEqual(seen, []);
});

test("Mail: a relay whose STARTTLS is broken gets plain text", async () => {
  for (const answer of ["454 TLS not available", "220 ready"]) {
    const relay = createServer((socket) => {
      const replies: Record<string, string> = { EHLO: "250-relay\r\n250 STARTTLS", STAR: answer, DATA: "354 go on" };
      let isInMail = false;
      socket.on("error", () => undefined).write("220 relay\r\n");
      socket.on("data", (chunk) => {
        if (isInMail && !String(chunk).endsWith(".\r\n")) return;
        const verb = String(chunk).slice(0, 4);
        isInMail = verb === "DATA";
        socket.write(`${replies[verb] ?? "250 ok"}\r\n`);
      });
    });
    assert.equal(await send(`smtp://127.0.0.1:${await listenOnFreePort(relay)}?to=ana@example.org`), undefined);
  }
});

test("Mail: a refused login names the likely cause, and not the password", async () => {
  const { url } = await startMailServer();
  assert.match((await send(url.replace("hidden", "wrong"))) ?? "", /535: .*app password\. Its answer: 535 not \*\*\*$/);
  const { end } = await startRelay({ onAuth: (_, __, done) => done(new Error("5.7.139 Authentication unsuccessful")) });
  assert.match((await send(`smtp://nas:hidden@127.0.0.1${end}`)) ?? "", /Microsoft 365/);
});

test("Notification: only a test quotes the receiver", async () => {
  const { url } = Object.assign(await startHttpReceiver(), { status: 400 });
  assert.equal(await send(url), "the target responded with status 400. Its answer: ***");
  assert.equal(await send(url, false), "the target responded with status 400");
});

test("Notification: a quoted answer is one short line without any form of the secret", () => {
  const url = new URL("https://nas:p%C3%A4ss%26word@chat.invalid/message/T0pSecretPath?token=Abc.123-xyz&lonely&k=!!");
  for (const echo of [
    "päss&word",
    "p\\u00e4ss\\u0026word",
    "p&auml;ss&amp;word",
    Buffer.from("nas:päss&word").toString("base64"),
    "%2Fmessage%2Ft0psecretpath",
    "T0pSecr...",
    "token=Abc.123-xyz",
    "lonely",
    "!!",
  ])
    assert.equal(quoteAnswer(`{"error":"no message or token: ${echo}"}`, url), '{"error":"no message or token: ***"}');
  assert.equal(quoteAnswer("a\r\n\u001b[2J\u202eb", url), "a ?[2J?b");
  assert.equal(quoteAnswer("a".repeat(5000), url).length, 203);
});
