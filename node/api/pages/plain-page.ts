/** The shared layout and security headers of the server-rendered HTML pages, such as `/docs` and `/problems`. */

import { createHash } from "node:crypto";
import type { OutgoingHttpHeaders } from "node:http";
import helmet from "helmet";
import type { Exchange } from "../exchange.ts";
import { sendCompressed } from "../response.ts";
import { pageStyle } from "./page-style.ts";

/** Renders a self-contained page without scripts. `body` is HTML; `title` is plain text. */
export function plainPage(title: string, body: string): string {
  return pageLayout(title, `<main class="words"><h1>${escapeHtml(title)}</h1>${body}</main>`);
}

/** Wraps the given `<main>` element in the common layout. */
export function pageLayout(title: string, main: string): string {
  const header = `<header><a class="brand" href="/docs">${logo}deposito</a><nav aria-label="Pages"><a href="/docs">API</a><a href="/problems">Problems</a><a href="/console">Console</a></nav></header>`;
  return standalonePage(`${title} · deposito`, `${header}\n${main}`);
}

/** A page without the links to the HTTP API's other pages, which the S3 port does not have. `body` is HTML. */
export function standalonePage(title: string, body: string): string {
  return `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<title>${escapeHtml(title)}</title>
<style>${pageStyle}</style>
${body}
</html>
`;
}

export function escapeHtml(text: string): string {
  return text.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll(">", "&gt;").replaceAll('"', "&quot;");
}

const logo =
  '<svg viewBox="0 0 16 16" width="16" height="16" aria-hidden="true"><path fill="currentColor" d="M1 1h6v6H1zM9 1h6v6H9zM1 9h6v6H1z"/><path fill="none" stroke="currentColor" stroke-width="1.5" d="M9.75 9.75h4.5v4.5h-4.5z"/></svg>';

// These pages may load nothing except their own inline stylesheet.
const setSecurityHeaders = helmet({
  contentSecurityPolicy: {
    useDefaults: false,
    directives: {
      defaultSrc: ["'none'"],
      styleSrc: [`'sha256-${createHash("sha256").update(pageStyle).digest("base64")}'`],
      baseUri: ["'none'"],
      formAction: ["'none'"],
      frameAncestors: ["'none'"],
    },
  },
  strictTransportSecurity: false,
});

export function sendPlainPage(
  exchange: Exchange,
  status: number,
  page: string,
  cacheControl: string,
  extraHeaders: OutgoingHttpHeaders = {},
): void {
  setSecurityHeaders(exchange.request, exchange.response, () => undefined);
  const headers = { ...extraHeaders, "Content-Type": "text/html; charset=utf-8", "Cache-Control": cacheControl };
  // Links to the node's other pages become relative, because a proxy may serve the node under a path.
  const root = "../".repeat(Math.max(0, exchange.target.path.split("/").length - 2)) || "./";
  const body = page.replaceAll(' href="/', ` href="${root}`);
  sendCompressed(exchange, { status, headers: { ...exchange.response.getHeaders(), ...headers }, body });
}
