/**
 * The console's root component. It shows the sign-in page, or the header and the current page: Cluster, Files or
 * Access.
 */

import { useEffect } from "preact/hooks";
import { AccessView } from "../access/access-view.tsx";
import { ClusterView } from "../cluster/cluster-view.tsx";
import { ErrorMessage } from "../components/error-message.tsx";
import { BatchTray } from "../files/actions/batch-tray.tsx";
import { DepositTray } from "../files/actions/deposit-tray.tsx";
import { DropTarget } from "../files/actions/drop-target.tsx";
import { SelectionTray } from "../files/actions/selection-tray.tsx";
import { FilesView } from "../files/files-view.tsx";
import { cluster, connection, connectionProblem, localNode, originOf } from "../state/cluster.ts";
import { clusterLink, filesLink, replaceRoute, route } from "../state/route.ts";
import { owner, statusClient } from "../state/session.ts";
import { isHelpOpen, listenForShortcuts } from "../state/shortcuts.ts";
import { text } from "../text/text.ts";
import { Header } from "./header.tsx";
import { ShortcutsDialog } from "./shortcuts-dialog.tsx";
import { SignIn } from "./sign-in.tsx";

export function App() {
  useEffect(listenForShortcuts, []);
  if (statusClient.value === undefined) return <SignIn />;
  return (
    <>
      <a class="skip" href="#content" onClick={focusContent}>
        {text.value.skipToContent}
      </a>
      <Header />
      <div class="contact-note">
        <ConnectionBanner />
        <DropTarget />
      </div>
      {/* Displayed at the bottom, but placed before the long file list in tab order. */}
      <div class="trays">
        <SelectionTray />
        <BatchTray />
        <DepositTray />
      </div>
      <main id="content" tabIndex={-1}>
        {route.value.view === "home" && <Landing />}
        {route.value.view === "cluster" && <ClusterView />}
        {route.value.view === "files" && <FilesView />}
        {route.value.view === "access" && <AccessView />}
      </main>
      {isHelpOpen.value && <ShortcutsDialog />}
    </>
  );
}

/** Leads a client to its files, and an operator, who has none, to the cluster. */
function Landing() {
  useEffect(() => replaceRoute(owner.value === undefined ? clusterLink : filesLink("")), []);
  return null;
}

/** Handles the skip link without following it, because the URL fragment holds the route. */
function focusContent(event: Event): void {
  event.preventDefault();
  document.getElementById("content")?.focus();
}

/**
 * Explains why the cluster status is unavailable, with links to the other nodes' consoles. Renders nothing while
 * connected.
 */
export function ConnectionBanner() {
  if (connection.value === "refused") return <ErrorMessage error={connectionProblem.value} />;
  if (connection.value !== "lost") return null;
  const strings = text.value.connection;
  const others = (cluster.value?.nodes ?? []).filter(({ id, state }) => id !== localNode.value?.id && state === "up");
  return (
    <div class="problem" role="alert">
      <p>
        <strong>{strings.lost}</strong> {cluster.value !== undefined && strings.staleData}
      </p>
      {others.length > 0 && (
        <p>
          {strings.others}{" "}
          {others.map((node) => (
            <a key={node.id} href={`${originOf(node)}/console`}>
              {node.id}
            </a>
          ))}
        </p>
      )}
    </div>
  );
}
