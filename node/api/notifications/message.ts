/** Words a notification, and puts it into each service's format. Users choose some of the names in it, which stay text. */

import { escapeUnprintable, unicodeEscape } from "../../../client/display/invisible-characters.ts";
import { problemListLabels } from "../../../client/display/problem-list.ts";
import type { HealthProblemJson } from "../../../client/wire/health.ts";
import type { Target } from "../../service/notifications/target.ts";
import type { Notice } from "../../service/notifications/types.ts";
import type { EventPost } from "../../service/options.ts";
import { problemsJson } from "../http/routes/cluster/problems-json.ts";

/** Below ntfy's 4,096 bytes, Slack's 3,000 characters in a block and Discord's 2,000, with room for what surrounds the text. */
const maxBytes = { ntfy: 3500, slack: 2900, discord: 1900 };
const ntfyPriorities = { critical: 5, warning: 4, info: 3 };
const discordSuppressEmbeds = 1 << 2;

export type Message = ReturnType<typeof messageOf>;

/** A JSON target gets this record, so its fields are a released format. */
export function messageOf({ cluster, machine, isRehearsal, news }: Notice, consoleUrl?: string) {
  const { ended = [], openCount = 0 } = news ?? {};
  const problems = problemsJson(news?.problems ?? [], true);
  const server = `${isRehearsal ? "rehearsal of " : ""}${cluster} on ${machine}`;
  const [first, ...others] = problems.length > 0 ? problems : ended;
  const more = others.length > 0 ? ` and ${others.length} more` : "";
  const headline = first === undefined ? "test" : `${problems[0]?.severity ?? "ended"}: ${first.code}${more}`;
  const summary = openCount === 0 ? "No problem remains." : `Open problems: ${openCount}. See deposito status.`;
  const paragraphs = [
    ...problems.map(problemLines),
    ...(ended.length > 0 ? [ended.map(({ code, subject }) => `ended: ${code} (${subject})`)] : []),
    [news === undefined ? "This is a test. The server's problems will arrive here." : summary, consoleUrl ?? []].flat(),
  ];
  const text = paragraphs.map((lines) => lines.map(escapeUnprintable).join("\n")).join("\n\n");
  const title = escapeUnprintable(`[${server}] ${headline}`);
  return { server, title, text, isTest: news === undefined, problems, ended, openCount };
}

function problemLines({ severity, message, code, since, steps }: HealthProblemJson): readonly string[] {
  const labels = problemListLabels.en;
  return [
    `${severity}: ${message}`,
    `${code}, ${labels.since} ${since.slice(0, 16).replace("T", " ")} UTC`,
    ...(steps.length > 1 ? [labels.options] : []),
    ...steps.flatMap(({ message, reversible, command }) => [
      `- ${message}${reversible ? "" : ` ${labels.irreversible}`}`,
      ...(command === undefined ? [] : [`    ${command}`]),
    ]),
  ];
}

export function requestOf(kind: Exclude<Target["kind"], "mail">, address: string, message: Message): EventPost {
  const { title, text, problems } = message;
  const url = new URL(address);
  const post = (json: unknown) => ({ url: url.href, token: undefined, body: JSON.stringify(json) });
  switch (kind) {
    case "heartbeat":
      // Older releases of Uptime Kuma take no POST.
      return { url: address, token: undefined, method: "GET", body: "" };
    case "json":
      // Gotify requires `message`. Its `priority` is left out, because Mattermost refuses a number in that field.
      return post({ ...message, message: text });
    case "ntfy": {
      // ntfy takes JSON only at its root.
      const topic = url.pathname.slice(url.pathname.lastIndexOf("/") + 1);
      url.pathname = url.pathname.slice(0, -topic.length);
      const priority = ntfyPriorities[problems[0]?.severity ?? "info"];
      return post({ topic, title, message: fit(text, maxBytes.ntfy), priority });
    }
    case "slack": {
      const block = { type: "plain_text", text: fit(escapeSlack(`${title}\n\n${text}`), maxBytes.slack), emoji: false };
      // Mattermost has no blocks. It shows `text` as Markdown, and rewrites `<!here>` and `<a|b>` even in a code block.
      const shown = /(^|\.)slack(-gov)?\.com$/.test(url.hostname)
        ? escapeSlack(title)
        : codeBlock(`${title}\n\n${text}`.replaceAll(/<(?! )/g, unicodeEscape), maxBytes.slack);
      return post({ text: shown, mrkdwn: false, blocks: [{ type: "section", text: block }] });
    }
    case "discord": {
      // Otherwise Discord reports success for a message that it has not saved.
      url.searchParams.set("wait", "true");
      return post({
        content: codeBlock(`${title}\n\n${text}`, maxBytes.discord),
        allowed_mentions: { parse: [] },
        flags: discordSuppressEmbeds,
      });
    }
  }
}

/** A code block has no markup, and only a run of backticks can end it. */
function codeBlock(text: string, sizeBytes: number): string {
  return `\`\`\`\n${fit(text.replaceAll(/`(?=`)/g, unicodeEscape), sizeBytes)}\n\`\`\``;
}

function escapeSlack(text: string): string {
  return text.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll(">", "&gt;");
}

/** Cuts between lines, because half a command may do something else. */
function fit(text: string, sizeBytes: number): string {
  const bytes = Buffer.from(text);
  if (bytes.length <= sizeBytes) return text;
  return `${bytes.toString("utf8", 0, bytes.lastIndexOf("\n", sizeBytes) + 1)}… For the rest, run deposito status.`;
}
