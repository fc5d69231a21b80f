import assert from "node:assert/strict";
import { test } from "node:test";
import { type ProgressDisplay, ProgressTracker, silentProgress } from "../../../cli/output/progress.ts";
import { Session } from "../../../cli/session.ts";
import { waitForFolder } from "../../../cli/stored-files/wait-for-folder.ts";

test("Waiting for a folder: the progress follows what the server still counts as lacking", async (t) => {
  const environment = {
    DEPOSITO_ENDPOINTS: "http://127.0.0.1:1",
    DEPOSITO_CLIENT_ID: "a",
    DEPOSITO_CLIENT_SECRET: "b",
  };
  const session = new Session({ quiet: true }, { ...environment, LC_ALL: "C" }, new AbortController().signal);
  let tracker: ProgressTracker | undefined;
  t.mock.method(session.output, "openProgress", async (files: number, totalBytes: number): Promise<ProgressDisplay> => {
    const opened = (tracker = new ProgressTracker({ files, totalBytes, texts: session.output.texts }));
    return { ...silentProgress, start: (name) => opened.start(name) };
  });
  const answers = [
    { files: 4, bytes: 400 },
    { files: 3, bytes: 100 },
    { files: 0, bytes: 0 },
  ];
  const shown: unknown[] = [];
  const look = () => tracker && shown.push([tracker.title, tracker.fraction]);
  t.mock.method(session.client(), "usage", async () => {
    look();
    return answers.shift();
  });
  assert.equal(await waitForFolder(session, "photos/", Number.POSITIVE_INFINITY), 0);
  look();
  const { files } = session.output.texts.progress;
  assert.deepEqual(shown, [
    [files(0, 4), 0],
    [files(1, 4), 0.75],
    [files(4, 4), 1],
  ]);
});
