import assert from "node:assert/strict";
import { test } from "node:test";
import { problemText, stepText } from "../../../client/display/problems/texts.ts";
import type { Facts } from "../../../node/service/health/facts.ts";
import { fileProblems } from "../../../node/service/health/problems/files.ts";
import { keyProblems } from "../../../node/service/health/problems/keys.ts";
import { remoteProblems } from "../../../node/service/health/problems/remotes.ts";
import type { RemoteStatus } from "../../../node/service/remotes/remote-status.ts";
import { InProcessCluster, someBytes } from "../../support/in-process-cluster.ts";

/** One line for each problem: its code, its number of files or its subject, and its steps. All must have texts. */
function problemsOf(facts: Facts): readonly string[] {
  return [...keyProblems.find(facts), ...fileProblems.find(facts)].map((problem) => {
    const { code, subject, values, steps } = problem;
    for (const language of ["en", "pt"] as const)
      for (const text of [problemText(problem, language), ...steps.map((step) => stepText(step, language))])
        assert.match(text, /^(?!.*undefined).* .*\.$/);
    const { files = subject } = values;
    return `${code} ${String(files)}: ${steps.map((step) => step.code).join(" ")}`;
  });
}

/** The facts of a cluster in which only n3 has the operator's key. */
function withKeyOnN3(facts: Facts): Facts {
  const wraps = [{ name: "main", fingerprint: "ab", sealed: Buffer.alloc(0) }];
  const openedBy = facts.quorums.up.filter((node) => node === "n3");
  return {
    ...facts,
    nodes: facts.nodes.map((node) =>
      node.member.id === "n3" && node.status ? { ...node, status: { ...node.status, encryptionKeys: wraps } } : node,
    ),
    keys: [{ id: "cd", wraps, openedBy, isGivenUp: false }],
    quorums: { ...facts.quorums, keyHolders: openedBy },
  };
}

test("File problems: each file counts once, and the advised return leaves only the lost one", async (t) => {
  const cluster = await InProcessCluster.start({ nodes: 3 }, t);
  const deposit = async (name: string, replicas: number) =>
    (await cluster.deposit(0, name, someBytes(10), { replicas })).record;
  const holder = cluster.ids.indexOf((await deposit("only", 1)).holders[0]?.node ?? assert.fail());
  const { service } = cluster.node(holder === 0 ? 1 : 0);
  await deposit("everywhere", 3);
  await cluster.loseReplicas(await deposit("lost", 1));
  const lost = "files-lost 1: list-unsafe-files restore-files";

  cluster.takeDown(holder);
  assert.deepEqual(problemsOf(await service.clusterStatus()), [
    lost,
    "files-unreachable 1: return-holders list-unsafe-files",
    "files-short 1: return-holders list-unsafe-files",
  ]);
  cluster.bringUp(holder);
  assert.deepEqual(problemsOf(await service.clusterStatus()), [lost]);
});

test("File problems: with one node down and another full, the step for missing replicas names both", async (t) => {
  const cluster = await InProcessCluster.start({ nodes: 3 }, t);
  cluster.takeDown(1);
  const facts = await cluster.node(0).service.clusterStatus();
  const risk = { ...facts.risk, short: 2, colocated: 1 };
  const problems = fileProblems.find({ ...facts, risk, lowSpace: { ...facts.lowSpace, full: cluster.ids.slice(2) } });
  assert.deepEqual(
    problems.map(({ code, steps: [first] }) => `${code}: ${stepText(first ?? assert.fail(), "en")}`),
    ["files-short", "files-colocated"].map(
      (code) => `${code}: Bring back n2. If the number does not fall, free up space on n3.`,
    ),
  );
});

test("Key problems: each node without the key is named, and starting over is not advised while a node is down", async (t) => {
  const cluster = await InProcessCluster.start({ nodes: 3 }, t);
  const facts = async () => withKeyOnN3(await cluster.node(0).service.clusterStatus());
  const lacking = ["node-lacks-key n1: restart-with-key", "node-lacks-key n2: restart-with-key"];
  assert.deepEqual(problemsOf({ ...(await facts()), keys: [] }), ["encryption-waiting cluster: restart-with-key"]);
  assert.deepEqual(problemsOf(await facts()), lacking);

  cluster.takeDown(2);
  assert.deepEqual(problemsOf(await facts()), ["key-unavailable cluster: start-nodes restart-with-key", ...lacking]);
});

test("Key problems: a node whose key is unknown is started first, and a key that opens stored files is kept", async (t) => {
  const cluster = await InProcessCluster.start({ nodes: 3 }, t);
  const earlier = withKeyOnN3(await cluster.node(0).service.clusterStatus());
  const wraps = [{ name: "new", fingerprint: "ef", sealed: Buffer.alloc(0) }];
  const keys = [...earlier.keys, { id: "01", wraps, openedBy: [], isGivenUp: false }];
  const [restart] = keyProblems.find({ ...earlier, keys }).find(({ subject }) => subject === "n3")?.steps ?? [];
  assert.match(stepText(restart ?? assert.fail(), "en"), /main .* opens stored files: .*OTHER_ENCRYPTION_KEY/);

  cluster.takeDown(2);
  const facts = withKeyOnN3(await cluster.node(0).service.clusterStatus());
  const nodes = facts.nodes.map((node) => (node.state === "up" ? node : { ...node, status: undefined }));
  const [first] = keyProblems.find({ ...facts, nodes })[0]?.steps ?? [];
  assert.deepEqual([first?.code, first?.values], ["start-nodes", { nodes: ["n3"] }]);
});

test("Key problems: a refused remote needs new credentials only if the leader has the encryption key", async (t) => {
  const cluster = await InProcessCluster.start({ nodes: 3 }, t);
  const facts = withKeyOnN3(await cluster.node(0).service.clusterStatus());
  const backups: RemoteStatus["record"]["backups"] = [];
  const remotes = [{ record: { name: "attic", backups }, condition: "refused", backlog: { files: 0 } } as RemoteStatus];
  const adviceUnder = (leader: number) => {
    const changed = { ...facts, remotes, leader: cluster.ids[leader], risk: { ...facts.risk, short: 1 } };
    return [...remoteProblems.find(changed), ...fileProblems.find(changed)]
      .map(({ steps: [first] }) => `${first?.code}: ${stepText(first ?? assert.fail(), "en")}`)
      .join("\n");
  };
  assert.match(adviceUnder(0), /^restart-with-key: .*n1, n2.*\nreturn-holders: .*attic.*encryption key.*n1, n2\.$/);
  assert.match(adviceUnder(2), /^renew-remote-key: .*\nreturn-holders: Bring back the remote attic\.$/);
});
