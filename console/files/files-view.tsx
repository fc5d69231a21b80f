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

/** A client's files: one folder, and beside it the selected file. */
export function FilesView() {
  const { files: strings } = text.value;
  useEffect(() => {
    document.title = `${strings.title} · deposito`;
  }, [strings]);
  return client.value === undefined ? <NeedClient /> : <ClientFiles />;
}

/** For an operator, who can register a client here even where nobody else can. */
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
    void readPublicFolders().catch(() => undefined); // the dialog says why; a list is as good without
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
