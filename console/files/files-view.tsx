import { useEffect, useState } from "preact/hooks";
import type { RegisteredClient } from "../../client/index.ts";
import { ClientForm, NewClient, RegisterForm } from "../frame/sign-in.tsx";
import { followListing } from "../state/listing.ts";
import { readPublicFolders } from "../state/public-folders.ts";
import { route } from "../state/route.ts";
import { client, owner } from "../state/session.ts";
import { isViewing } from "../state/viewing.ts";
import { text } from "../text/text.ts";
import { FileDetails } from "./file-details.tsx";
import { FileList } from "./file-list.tsx";
import { Toolbar } from "./toolbar.tsx";
import { Viewer } from "./viewer.tsx";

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
