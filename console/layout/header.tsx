/** The console's top bar: logo, cluster name, navigation, the state of the connection and the cluster, and session menu. */

import { baseUrl } from "../state/base-url.ts";
import { cluster, connection, isOneServer, respondingNode } from "../state/cluster.ts";
import { landingLink, pages } from "../state/pages.ts";
import { clusterLink, route } from "../state/route.ts";
import { trouble } from "../state/trouble.ts";
import { text } from "../text/text.ts";
import { Logo } from "./logo.tsx";
import { SessionMenu } from "./session-menu.tsx";

export function Header() {
  const { nav, appTitle } = text.value;
  const { view } = route.value;
  const current = view === "past" ? "files" : view;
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
      <State />
      <SessionMenu />
    </header>
  );
}

function State() {
  const { connection: strings, health } = text.value;
  const state = connection.value;
  const labels = {
    connecting: strings.connecting,
    live: isOneServer.value ? strings.connected : strings.live(respondingNode.value?.id ?? location.host),
    lost: strings.noResponse,
    refused: strings.refused,
  };
  const found = trouble.value;
  return (
    <span class={`contact ${state}`} data-severity={found?.worst.severity} role="status">
      {found && <a href={clusterLink}>{health.counts[found.worst.severity](found.asSevere)}</a>}
      {(found === undefined || !isOneServer.value) && <span>{labels[state]}</span>}
    </span>
  );
}
