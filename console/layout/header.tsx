/** The console's top bar: logo, cluster name, navigation, connection status and session menu. */

import { baseUrl } from "../state/base-url.ts";
import { cluster, connection, respondingNode } from "../state/cluster.ts";
import { landingLink, pages } from "../state/pages.ts";
import { route } from "../state/route.ts";
import { text } from "../text/text.ts";
import { Logo } from "./logo.tsx";
import { SessionMenu } from "./session-menu.tsx";

export function Header() {
  const { nav, connection: strings, appTitle } = text.value;
  const { view } = route.value;
  const current = view === "past" ? "files" : view;
  const state = connection.value;
  const node = respondingNode.value?.id ?? location.host;
  const labels = {
    connecting: strings.connecting,
    live: cluster.value?.nodes.length === 1 ? strings.connected : strings.live(node),
    lost: strings.noResponse,
    refused: strings.refused,
  };
  return (
    <header class="header">
      <a class="brand" href={landingLink.value}>
        <Logo />
        <span>{appTitle}</span>
        {cluster.value !== undefined && <span class="brand-cluster">{cluster.value.cluster}</span>}
      </a>
      <nav aria-label={nav.label}>
        {pages.value.map((page) => (
          <a key={page.view} href={page.link} aria-current={page.view === current ? "page" : undefined}>
            {nav[page.view]}
          </a>
        ))}
        <a class="api" href={`${baseUrl}/docs`}>
          {nav.api}
        </a>
      </nav>
      <span class={`contact ${state}`} role="status">
        {labels[state]}
      </span>
      <SessionMenu />
    </header>
  );
}
