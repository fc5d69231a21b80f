/** The console's top bar: logo, cluster name, navigation, connection status and session menu. */

import { cluster, connection, respondingNode } from "../state/cluster.ts";
import { route } from "../state/route.ts";
import { text } from "../text/text.ts";
import { Logo } from "./logo.tsx";
import { SessionMenu } from "./session-menu.tsx";

export function Header() {
  const { nav, connection: strings, appTitle } = text.value;
  const { view } = route.value;
  const state = connection.value;
  const node = respondingNode.value?.id ?? location.host;
  const labels = {
    connecting: strings.connecting,
    live: strings.live(node),
    lost: strings.noResponse,
    refused: strings.refused,
  };
  return (
    <header class="header">
      <a class="brand" href="#/cluster">
        <Logo />
        <span>{appTitle}</span>
        {cluster.value !== undefined && <span class="brand-cluster">{cluster.value.cluster}</span>}
      </a>
      <nav aria-label={nav.label}>
        <a href="#/cluster" aria-current={view === "cluster" ? "page" : undefined}>
          {nav.cluster}
        </a>
        <a href="#/files/" aria-current={view === "files" ? "page" : undefined}>
          {nav.files}
        </a>
        <a href="#/access" aria-current={view === "access" ? "page" : undefined}>
          {nav.access}
        </a>
        <a href="/docs">{nav.api}</a>
      </nav>
      <span class={`contact ${state}`} role="status">
        {labels[state]}
      </span>
      <SessionMenu />
    </header>
  );
}
