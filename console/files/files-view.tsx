/** The console's Files page: the toolbar, the contents of one folder, and the details panel of the open file. */

import { useEffect, useState } from "preact/hooks";
import type { RegisteredClient } from "../../client/index.ts";
import { ClientForm, NewClient, RegisterForm } from "../layout/sign-in.tsx";
import { followListing } from "../state/files/listing.ts";
import { readPublicFolders } from "../state/files/public-folders.ts";
import { isViewing } from "../state/files/viewer.ts";
import { route } from "../state/route.ts";
import { client, owner } from "../state/session.ts";
import { text } from "../text/text.ts";
import { FileDetails } from "./details/file-details.tsx";
import { Viewer } from "./details/viewer.tsx";
import { FileList } from "./list/file-list.tsx";
import { Toolbar } from "./toolbar.tsx";

export function FilesView() {
  const { files: strings } = text.value;
  useEffect(() => {
    document.title = `${strings.title} · deposito`;
  }, [strings]);
  return client.value === undefined ? <NeedClient /> : <ClientFiles />;
}

/**
 * Shown to an operator who is not signed in as a client. An operator can register a client here even if registration is
 * closed.
 */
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

function ClientFiles() {
  useEffect(followListing, []);
  const current = route.value;
  const folder = current.view === "files" ? current.folder : "";
  const file = current.view === "files" ? current.file : undefined;
  useEffect(() => {
    void readPublicFolders().catch(() => undefined); // optional here; the publish dialog reports errors
  }, [owner.value, folder]);
  return (
    <div class={file === undefined ? "files" : "files with-details"}>
      <div class="files-main">
        <Toolbar folder={folder} />
        <FileList folder={folder} selected={file} />
      </div>
      {file !== undefined && <FileDetails key={file} name={file} />}
      {file !== undefined && isViewing.value && <Viewer name={file} />}
    </div>
  );
}
