import assert from "node:assert/strict";
import { test } from "node:test";
import { messageOf, requestOf } from "../../../node/api/notifications/message.ts";
import { parseTarget, readNotifyVariable } from "../../../node/service/notifications/target.ts";

const name = "é<!channel> @everyone ````[a](b)\r\nBcc: x";

/** Builds the request for `count` problems. Nothing is sent. */
function requestFor(address: string, count: number) {
  const steps = [{ code: "test-target", values: {}, command: "deposito notify test", reversible: true }];
  const problem = { code: "node-down", subject: name, sinceMs: 0, values: { node: name }, steps, forClients: true };
  const problems = Array.from({ length: count }, () => ({ ...problem, severity: "critical" as const }));
  const news = { problems, ended: [], openCount: count };
  const target = parseTarget(address);
  assert.ok(target.kind !== "mail");
  const { url, body } = requestOf(
    target.kind,
    target.url,
    messageOf({ cluster: "home", machine: name, isRehearsal: false, news }),
  );
  return { url, body, json: JSON.parse(body) };
}

test("Notification: it names the server, the problem and the step, and no name starts a line", () => {
  const { title, text } = requestFor("http://hook.invalid/", 1).json;
  assert.match(title, /^\[home on .*\] critical: node-down$/);
  assert.match(text, /^critical: .*\nnode-down, since 1970-01-01 00:00 UTC\n- Check.*\n +deposito notify test\n/);
});

test("Notification: ntfy gets JSON at its root, within its limit", () => {
  const { url, json } = requestFor("ntfy+https://:token@ntfy.invalid/base/topic", 40);
  assert.deepEqual([url, json.topic, json.priority], ["https://:token@ntfy.invalid/base/", "topic", 5]);
  assert.ok(Buffer.byteLength(json.message) <= 4096);
  assert.match(json.message, /\n… For the rest/);
});

test("Notification: Slack gets plain text without a mention, within its limit", () => {
  const { body, json } = requestFor("https://hooks.slack.com/services/a/b/c", 40);
  assert.doesNotMatch(body, /[<>]/);
  assert.deepEqual([json.mrkdwn, json.blocks[0].text.type], [false, "plain_text"]);
  assert.ok(json.blocks[0].text.text.length <= 3000);
});

test("Notification: Mattermost gets the whole text in one code block, and Slack only the title there", () => {
  const { text } = requestFor("slack+https://chat.invalid/hooks/a", 40).json;
  assert.match(text, /^```\n\[home on .*deposito notify test\n.*\n```$/s);
  assert.deepEqual(text.match(/``+|<!/g), ["```", "```"]);
  assert.match(requestFor("https://hooks.slack.com/services/a/b/c", 1).json.text, /^\[home on .*node-down$/);
});

test("Notification: JSON has the released fields, and the text again as Gotify's message", () => {
  const { message, ...json } = requestFor("https://gotify.invalid/message?token=a", 1).json;
  assert.equal(message, json.text);
  assert.deepEqual(Object.keys(json), ["server", "title", "text", "isTest", "problems", "ended", "openCount"]);
});

test("Notification: Discord gets one code block that mentions nobody, within its limit", () => {
  const { url, json } = requestFor("https://discord.com/api/webhooks/1/a?thread_id=2", 40);
  assert.match(url, /\?thread_id=2&wait=true$/);
  assert.deepEqual([json.content.match(/``+/g), json.allowed_mentions], [["```", "```"], { parse: [] }]);
  assert.ok(json.content.length <= 2000);
});

test("Targets: a URL gives the kind, and a bad one is refused without being quoted", () => {
  const read = (DEPOSITO_NOTIFY: string) => readNotifyVariable({ DEPOSITO_NOTIFY }).map(({ kind }) => kind);
  const urls = "https://ntfy.sh/a https://hc-ping.com/a\nhttp://kuma.invalid/api/push/a json+https://ntfy.sh/a";
  assert.deepEqual(read(urls), ["ntfy", "heartbeat", "heartbeat", "json"]);
  for (const url of [
    "hidden",
    "ftp://a/hidden",
    "https://ntfy.sh/hidden/",
    "http://a/hidden,http://b/",
    `http://a/${"hidden".repeat(400)}`,
    "smtp://a:hidden@b",
    "smtp://a:12#hidden@b?to=a@b",
    "smtp://a:hidden@b?to=a@b&secure=true",
    "smtp://a:hidden@b?to=a@b%0D%0ABcc:c@d",
  ])
    assert.throws(() => read(url), { code: "config-invalid", message: /^(?!.*hidden).*DEPOSITO_NOTIFY/ }, url);
});
