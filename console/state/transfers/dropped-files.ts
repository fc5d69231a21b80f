/** A dropped or chosen file, and its path in the folder that it came with. */
export interface PickedFile {
  readonly path: string;
  readonly file: File;
}

/** What was chosen in a dialog; with a folder each file says where in it it lies. */
export function pickedFiles(files: FileList): readonly PickedFile[] {
  return Array.from(files, (file) => ({ path: file.webkitRelativePath || file.name, file }));
}

/** All dropped files, including those in folders. Call it while the event is handled: afterwards the list is empty. */
export async function droppedFiles(transfer: DataTransfer): Promise<readonly PickedFile[]> {
  const entries = Array.from(transfer.items, (item) => item.webkitGetAsEntry()).filter((entry) => entry !== null);
  if (entries.length === 0) return pickedFiles(transfer.files);
  return (await Promise.all(entries.map(filesOf))).flat();
}

async function filesOf(entry: FileSystemEntry): Promise<readonly PickedFile[]> {
  if (isFile(entry)) {
    const file = await new Promise<File>((resolve, reject) => entry.file(resolve, unreadable(entry, reject)));
    return [{ path: entry.fullPath.replace(/^\//, ""), file }];
  }
  return isFolder(entry) ? (await Promise.all((await entriesOf(entry)).map(filesOf))).flat() : [];
}

/** All entries of a folder, which the browser returns in parts. */
async function entriesOf(folder: FileSystemDirectoryEntry): Promise<readonly FileSystemEntry[]> {
  const reader = folder.createReader();
  const all: FileSystemEntry[] = [];
  for (;;) {
    const batch = await new Promise<FileSystemEntry[]>((resolve, reject) =>
      reader.readEntries(resolve, unreadable(folder, reject)),
    );
    if (batch.length === 0) return all;
    all.push(...batch);
  }
}

/** The browser's own error does not say which of thousands it is about. */
function unreadable({ fullPath }: FileSystemEntry, reject: (error: Error) => void): (cause: Error) => void {
  return (cause) => reject(new Error(`${fullPath}: ${cause.message}`, { cause }));
}

function isFile(entry: FileSystemEntry): entry is FileSystemFileEntry {
  return entry.isFile;
}

function isFolder(entry: FileSystemEntry): entry is FileSystemDirectoryEntry {
  return entry.isDirectory;
}
