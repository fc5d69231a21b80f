import assert from "node:assert/strict";
import { test } from "node:test";
import { readServerSettings, type ServerSettings } from "../../../node/server/settings/server-settings.ts";

const url = "http://127.0.0.1:1/hook?key=hidden";

function read(values: Readonly<Record<string, string>>): ServerSettings {
  const variables = Object.entries(values).map(([name, value]) => [`MINIO_NOTIFY_${name}`, value]);
  return readServerSettings(["/data"], {}, Object.fromEntries(variables));
}

test("Webhook variables: each target that is switched on is read, under its name in its case", () => {
  const { webhooks, webhookProblems, warnings } = read({
    WEBHOOK_ENABLE: "on",
    WEBHOOK_ENDPOINT: `"${url}"`,
    WEBHOOK_QUEUE_LIMIT: "0",
    WEBHOOK_ENABLE_my_Thumbs: "on",
    WEBHOOK_ENDPOINT_my_Thumbs: url,
    WEBHOOK_AUTH_TOKEN_my_Thumbs: "Basic abc",
    WEBHOOK_QUEUE_LIMIT_my_Thumbs: "500",
    WEBHOOK_QUEUE_DIR_my_Thumbs: "/queue",
    WEBHOOK_COMMENT_my_Thumbs: "ours",
    WEBHOOK_ENDPOINT_IDLE: url,
    KAFKA_ENABLE: "off",
  });
  assert.deepEqual(webhooks, [
    { name: "_", url, token: undefined, limit: undefined },
    { name: "my_Thumbs", url, token: "Basic abc", limit: 500 },
  ]);
  assert.deepEqual(webhookProblems, []);
  assert.deepEqual(warnings, ["these variables have no effect in deposito: MINIO_NOTIFY_WEBHOOK_ENDPOINT_IDLE"]);
});

test("Webhook variables: a webhook is switched off if its ENABLE is off or missing, or a variable is refused", () => {
  const { switchedOffWebhooks } = read({
    WEBHOOK_ENABLE: "off",
    WEBHOOK_ENDPOINT: url,
    WEBHOOK_ENDPOINT_missing: url,
    WEBHOOK_ENABLE_unclear: "maybe",
    WEBHOOK_ENABLE_refused: "on",
    WEBHOOK_ENABLE_on: "on",
    WEBHOOK_ENDPOINT_on: url,
    KAFKA_ENABLE_other: "off",
  });
  assert.deepEqual(switchedOffWebhooks, ["_", "missing", "unclear", "refused"]);
});

test("Webhook variables: what cannot be honoured is named without its value, and defines nothing", () => {
  const on = { WEBHOOK_ENABLE_A: "on", WEBHOOK_ENDPOINT_A: url };
  for (const [values, expected] of [
    [{ KAFKA_ENABLE_A: "on" }, /^MINIO_NOTIFY_KAFKA_ENABLE_A: .* not to KAFKA.* bridge/],
    [{ WEBHOOK_ENABLE_A: "hidden" }, /ENABLE_A must be on or off/],
    [{ WEBHOOK_ENABLE_A: "on" }, /ENDPOINT_A /],
    [{ "WEBHOOK_ENABLE_a:b": "on" }, /the name after ENABLE_ must be/],
    [{ ...on, WEBHOOK_ENDPOINT_A: "ftp://hidden" }, /ENDPOINT_A must be an http or https URL/],
    [{ ...on, WEBHOOK_AUTH_TOKEN_A: "hidden\nword" }, /AUTH_TOKEN_A must be/],
    [
      { ...on, WEBHOOK_ENDPOINT_A: "http://user:hidden@127.0.0.1:1/", WEBHOOK_AUTH_TOKEN_A: "hidden" },
      /AUTH_TOKEN_A cannot be combined/,
    ],
    [{ ...on, WEBHOOK_QUEUE_LIMIT_A: "hidden" }, /QUEUE_LIMIT_A /],
    [{ ...on, WEBHOOK_CLIENT_CERT_A: "/hidden" }, /CLIENT_CERT_A: deposito sends no client certificate/],
  ] as const) {
    const { webhooks, webhookProblems } = read(values);
    assert.deepEqual(webhooks, []);
    assert.match(webhookProblems.join(), expected);
    assert.doesNotMatch(webhookProblems.join(), /hidden/);
  }
});
