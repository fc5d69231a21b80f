/** The console's root component. It shows the sign-in page, or the header and the page that the route names. */

import type { ComponentChildren } from "preact";
import { useEffect, useLayoutEffect, useState } from "preact/hooks";
import type { RegisteredClient } from "../../client/index.ts";
import { AccessView } from "../access/access-view.tsx";
import { NoRights } from "../access/rights-note.tsx";
import { ActivityView } from "../activity/activity-view.tsx";
import { SetUpBackupDialog } from "../backup/set-up-dialog.tsx";
import { BucketsView } from "../buckets/buckets-view.tsx";
import { ClusterView } from "../cluster/cluster-view.tsx";
import { ProblemBanner } from "../cluster/problems.tsx";
import { ConsentDialog } from "../components/consent-dialog.tsx";
import { ErrorMessage } from "../components/error-message.tsx";
import { BatchTray } from "../files/actions/batch-tray.tsx";
import { DepositTray } from "../files/actions/deposit-tray.tsx";
import { DropTarget } from "../files/actions/drop-target.tsx";
import { FailedDownloads } from "../files/actions/failed-downloads.tsx";
import { SelectionTray } from "../files/actions/selection-tray.tsx";
import { FilesView } from "../files/files-view.tsx";
import { ZipTray } from "../files/zip-tray.tsx";
import { PastView } from "../past/past-view.tsx";
import { hasNoRights } from "../state/access/own-key.ts";
import { cluster, connection, connectionProblem, localNode, originOf } from "../state/cluster.ts";
import { isDropFolder } from "../state/files/own-folders.ts";
import { landingLink } from "../state/pages.ts";
import { isFinishingSignIn } from "../state/provider-sign-in.ts";
import { homeLink, replaceRoute, route } from "../state/route.ts";
import { client, hasExpired, statusClient } from "../state/session.ts";
import { isHelpOpen, listenForShortcuts } from "../state/shortcuts.ts";
import { text } from "../text/text.ts";
import { TrashView } from "../trash/trash-view.tsx";
import { Header } from "./header.tsx";
import { ShortcutsDialog } from "./shortcuts-dialog.tsx";
import { ClientForm, NewClient, RegisterForm, SignIn } from "./sign-in.tsx";

export function App() {
  useLayoutEffect(listenForShortcuts, []);
  const isSignedIn = statusClient.value !== undefined;
  useEffect(() => {
    // After a sign-out the next user starts at their own landing page. After an expiry the same user continues.
    return () => {
      if (isSignedIn && !hasExpired.peek()) replaceRoute(homeLink);
    };
  }, [isSignedIn]);
  if (isFinishingSignIn.value)
    return (
      <main class="sign-in">
        <p role="status">{text.value.provider.finishing}</p>
      </main>
    );
  if (!isSignedIn) return <SignIn />;
  const { view } = route.value;
  const { nav } = text.value;
  return (
    <>
      <a class="skip" href="#content" onClick={focusContent}>
        {text.value.skipToContent}
      </a>
      <Header />
      <div class="contact-note">
        <ConnectionBanner />
        {view !== "cluster" && <ProblemBanner />}
        <DropTarget />
      </div>
      {/* Displayed at the bottom, but placed before the long file list in tab order. */}
      <div class="trays">
        <SelectionTray />
        <ZipTray />
        <FailedDownloads />
        <BatchTray />
        {!isDropFolder.value && <DepositTray />}
      </div>
      <main id="content" tabIndex={-1}>
        {view === "home" && <Landing />}
        {view === "cluster" && <ClusterView />}
        {view === "files" && (
          <ClientOnly title={nav.files}>
            <FilesView />
          </ClientOnly>
        )}
        {view === "buckets" && (
          <ClientOnly title={nav.buckets}>
            <BucketsView />
          </ClientOnly>
        )}
        {view === "trash" && (
          <ClientOnly title={nav.trash}>
            <TrashView />
          </ClientOnly>
        )}
        {view === "past" && (
          <ClientOnly title={text.value.past.title}>
            <PastView />
          </ClientOnly>
        )}
        {view === "access" && <AccessView />}
        {view === "activity" && <ActivityView />}
      </main>
      {isHelpOpen.value && <ShortcutsDialog />}
      <SetUpBackupDialog />
      <ConsentDialog />
    </>
  );
}

function Landing() {
  useEffect(() => replaceRoute(landingLink.value), []);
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
  // Behind a proxy, the browser cannot reach the nodes at their own addresses.
  const reachable = localNode.value === undefined ? [] : (cluster.value?.nodes ?? []);
  const others = reachable.filter(({ id, state }) => id !== localNode.value?.id && state === "up");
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

/** The frame of the pages that show a client's files. An operator who is no client gets a sign-in form instead. */
function ClientOnly({ title, children }: { readonly title: string; readonly children: ComponentChildren }) {
  useEffect(() => {
    document.title = `${title} · deposito`;
  }, [title]);
  if (client.value === undefined) return <NeedClient />;
  return hasNoRights.value ? <NoRights /> : <>{children}</>;
}

/** An operator can register a client here even if registration is closed. */
function NeedClient() {
  const [registered, setRegistered] = useState<RegisteredClient>();
  const { files: strings } = text.value;
  return (
    <section class="need-client">
      <h1>{strings.needClient}</h1>
      {registered === undefined ? (
        <>
          <p>{strings.needClientDetail}</p>
          <ClientForm />
          <RegisterForm onRegistered={setRegistered} />
        </>
      ) : (
        <NewClient client={registered} />
      )}
    </section>
  );
}
