import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, describe, test } from "node:test";
import express from "express";
import { hasCode } from "../../node/base/errors.ts";
import { loadConfig, startupWarnings } from "../../node/config/config.ts";
import { advertisedAddress, listenAddress, wildcardAddressWarnings } from "../../node/config/port-settings.ts";
import { temporaryFolder } from "../support/serve.ts";

const folder = temporaryFolder({ after });

const valid = {
  cluster: "three-nodes",
  secret: "0123456789abcdef",
  adminToken: "fedcba9876543210",
  nodes: [
    {
      id: "n1",
      role: "voter",
      zone: "a",
      dataDir: "../data/n1",
      api: { host: "127.0.0.1", port: 4001 },
      peer: { host: "127.0.0.1", port: 4101 },
    },
  ],
};

function load(content: unknown, environment: NodeJS.ProcessEnv = {}) {
  const path = join(folder, "cluster.json");
  writeFileSync(path, typeof content === "string" ? content : JSON.stringify(content));
  return loadConfig(path, environment);
}

function problemsOf(content: unknown, environment: NodeJS.ProcessEnv = {}): string {
  try {
    load(content, environment);
  } catch (error) {
    assert.ok(hasCode(error, "config-invalid"));
    return error.message;
  }
  return assert.fail("the configuration was accepted");
}

describe("configuration", () => {
  test("only cluster, secret, adminToken and nodes are required; the rest has the documented defaults", () => {
    const config = load(valid);
    assert.deepEqual(config.raft, { heartbeatMs: 50, electionTimeoutMs: 500 });
    assert.deepEqual(config.repair, { graceMs: 30_000, scrubIntervalHours: 1600, maxMiBPerSecond: 64 });
    assert.deepEqual(config.limits, {
      maxFileBytes: 2 ** 40,
      uploadIdleMs: 30_000,
      uploadExpiryMs: 86_400_000,
      minFreeBytes: 2 ** 28,
    });
    assert.deepEqual([config.registration, config.metrics], ["admin", "admin"]);
    assert.equal(config.defaultReplicas, 2);
  });

  test("dataDir is relative to the file", () => {
    assert.equal(load(valid).nodes[0]?.dataDir, join(folder, "..", "data", "n1"));
  });

  test("the environment overrides secrets, so that none needs to be in the file", () => {
    const { secret: _, adminToken: __, ...without } = valid;
    const config = load(without, { DEPOSITO_SECRET: "s".repeat(16), DEPOSITO_ADMIN_TOKEN: "t".repeat(16) });
    assert.equal(config.secret, "s".repeat(16));
    assert.equal(config.adminToken, "t".repeat(16));
  });

  test("a missing secret is reported with the variable that may hold it", () => {
    const { secret: _, ...without } = valid;
    assert.match(
      problemsOf(without),
      /secret: missing; put it in the file, in DEPOSITO_SECRET, or in a file for --secrets/,
    );
  });

  test("a variable that overrides a valid secret with an invalid or empty one is named in the error", () => {
    assert.match(problemsOf(valid, { DEPOSITO_SECRET: "" }), /secret, which DEPOSITO_SECRET sets: must have/);
    assert.match(problemsOf({ ...valid, secret: "short" }), /: secret: must have/);
  });

  test("the admin token may be a phrase", () => {
    const adminToken = "at least 16 characters: for operators";
    assert.equal(load({ ...valid, adminToken }).adminToken, adminToken);
  });

  test("an admin token that cannot be sent in a header is refused", () => {
    for (const token of [" fedcba9876543210", "fedcba9876543210 ", "fedcba9876543210\r", "fedcba987654321\u00fc"])
      assert.match(problemsOf({ ...valid, adminToken: token }), /adminToken: must be printable ASCII/);
  });

  test("a second secret and token may be set during a rotation, in the file or in the environment", () => {
    const others = { otherSecret: "s".repeat(16), otherAdminToken: "t".repeat(16) };
    const environment = {
      DEPOSITO_OTHER_SECRET: others.otherSecret,
      DEPOSITO_OTHER_ADMIN_TOKEN: others.otherAdminToken,
    };
    for (const config of [load({ ...valid, ...others }), load(valid, environment)]) {
      const { otherSecret, otherAdminToken } = config;
      assert.deepEqual({ otherSecret, otherAdminToken }, others);
    }
    assert.match(
      problemsOf(valid, { DEPOSITO_OTHER_SECRET: "short" }),
      /otherSecret, which DEPOSITO_OTHER_SECRET sets/,
    );
    // Some environment files can set a variable to empty, but cannot omit it.
    const last = load({ ...valid, ...others }, { DEPOSITO_OTHER_SECRET: "", DEPOSITO_OTHER_ADMIN_TOKEN: "" });
    assert.deepEqual([last.otherSecret, last.otherAdminToken], [undefined, undefined]);
  });

  test("origins must have the form in which browsers send them", () => {
    for (const origin of ["https://app.example.org", "http://localhost:5173", "chrome-extension://abcdef", "*"])
      assert.deepEqual(load({ ...valid, corsOrigins: [origin] }).corsOrigins, [origin]);
    for (const origin of [
      "https://app.example.org/",
      "https://App.example.org",
      "https://a.org:443",
      "a.org",
      "null",
      "",
    ])
      assert.match(problemsOf({ ...valid, corsOrigins: [origin] }), /corsOrigins\[0\]: must be an origin/, origin);
  });

  test("trusted proxies are addresses, subnets, or the subnet names that Express defines", () => {
    const proxies = ["10.1.2.3", "10.0.0.0/8", "::1", "fd00::/8", "loopback", "linklocal", "uniquelocal"];
    assert.deepEqual(load({ ...valid, trustedProxies: proxies }).trustedProxies, proxies);
    assert.doesNotThrow(() => express().set("trust proxy", proxies));
    for (const proxy of ["", "proxy.example.org", "10.0.0.0/0", "10.0.0.0/33", "10.0.0/8", "10.0.0.0/8/8", "true"])
      assert.match(
        problemsOf({ ...valid, trustedProxies: [proxy] }),
        /trustedProxies\[0\]: must be an IP address/,
        proxy,
      );
  });

  test("every problem is reported with its path, all at once", () => {
    const [node] = valid.nodes;
    const problems = problemsOf({
      ...valid,
      secret: "short",
      colour: "blue",
      nodes: [{ ...node, id: "-x", api: { host: "127.0.0.1", port: 70_000 }, size: 3 }],
    });
    for (const path of [
      "secret:",
      "colour: unknown key",
      "nodes[0].id:",
      "nodes[0].api.port:",
      "nodes[0].size: unknown key",
    ])
      assert.ok(problems.includes(path), `${path} in ${problems}`);
  });

  test("a key with the wrong case or separators gets a suggestion, and a key in the wrong section does not", () => {
    const problems = problemsOf({ ...valid, Repair: {}, repair: { grace_ms: 1, secret: "" } });
    for (const problem of [
      "Repair: unknown key; did you mean repair?",
      "repair.grace_ms: unknown key; did you mean graceMs?",
    ])
      assert.ok(problems.includes(problem), problems);
    assert.ok(!problems.includes("did you mean secret"), problems);
  });

  test("two nodes may not share an id, an address or a directory", () => {
    const problems = problemsOf({ ...valid, nodes: [valid.nodes[0], valid.nodes[0]] });
    for (const path of ["nodes[1].id", "nodes[1].dataDir", "nodes[1].api", "nodes[1].peer"])
      assert.ok(problems.includes(path), `${path} in ${problems}`);
  });

  test("conflicting settings are reported together with invalid ones", () => {
    const [node] = valid.nodes;
    const problems = problemsOf({
      ...valid,
      secret: "short",
      raft: { heartbeatMs: 200, electionTimeoutMs: 300 },
      nodes: [node, { ...node, zone: 1 }, node],
    });
    for (const path of [
      "secret:",
      "raft.electionTimeoutMs:",
      "nodes[1].zone:",
      "nodes[2].id: n1 is already used by nodes[0].id",
    ])
      assert.ok(problems.includes(path), `${path} in ${problems}`);
    assert.ok(!problems.includes("nodes[1].id"), "an invalid node is not checked for conflicts");
  });

  test("nodes of different machines may have directories of the same name", () => {
    const onMachine = (id: string) => {
      const [api, peer] = [4001, 4101].map((port) => ({ host: `${id}.example`, port }));
      return { id, dataDir: "/var/lib/deposito", api, peer };
    };
    assert.equal(load({ ...valid, nodes: ["n1", "n2"].map(onMachine) }).nodes.length, 2);
  });

  test("a node's listen address may differ from its advertised address", () => {
    const [node] = valid.nodes;
    const api = { host: "n1.example", port: 443, listen: { host: "::", port: 4001 } };
    const peer = { host: "n1.example", port: 4101, listen: { host: "0.0.0.0" } };
    const [own] = load({ ...valid, nodes: [{ ...node, api, peer, s3: { host: "fd00::1", port: 4201 } }] }).nodes;
    assert.ok(own?.s3 !== undefined);
    assert.deepEqual(advertisedAddress(own.api), { host: "n1.example", port: 443 });
    assert.deepEqual(listenAddress(own.api), { host: "::", port: 4001 });
    assert.deepEqual(listenAddress(own.peer), { host: "0.0.0.0", port: 4101 });
    assert.deepEqual(listenAddress(own.s3), { host: "fd00::1", port: 4201 });
    assert.deepEqual(wildcardAddressWarnings(own), []);
  });

  test("nodes on different machines may share a listen address, but the ports of one node may not", () => {
    const onMachine = (id: string, port = 4101) => {
      const listen = { host: "0.0.0.0" };
      const [api, peer] = [4001, 4101].map((each) => ({ host: `${id}.example`, port: each, listen }));
      return { id, dataDir: "/data", api, peer: { ...peer, listen: { ...listen, port } } };
    };
    assert.equal(load({ ...valid, nodes: ["n1", "n2"].map((id) => onMachine(id)) }).nodes.length, 2);
    assert.match(
      problemsOf({ ...valid, nodes: [onMachine("n1", 4001)] }),
      /nodes\[0\]\.peer\.listen: 0\.0\.0\.0:4001 is already used by nodes\[0\]\.api\.listen/,
    );
  });

  test("an advertised wildcard address is refused together with `listen`, and only warned about without it, for compatibility", () => {
    const [node] = valid.nodes;
    for (const host of ["0.0.0.0", "::"]) {
      const api = { host, port: 4001 };
      const problems = problemsOf({ ...valid, nodes: [{ ...node, api: { ...api, listen: { port: 4002 } } }] });
      assert.match(problems, /nodes\[0\]\.api\.host: must not be a wildcard address: put this machine's name/);
      const [own] = load({ ...valid, nodes: [{ ...node, api }] }).nodes;
      assert.ok(own !== undefined);
      assert.deepEqual(listenAddress(own.api), api);
      assert.match(
        wildcardAddressWarnings(own).join(),
        /api is advertised at the wildcard address .*: set api\.host to/,
      );
    }
  });

  test("a node warns of open registration unless only its own machine can reach the API", () => {
    const warningsOf = (api: object, settings: object = { registration: "open" }): string => {
      const config = load({ ...valid, ...settings, nodes: [{ ...valid.nodes[0], api: { port: 4001, ...api } }] });
      return config.nodes.flatMap((own) => startupWarnings(config, own)).join();
    };
    for (const host of ["127.0.0.1", "127.8.0.1", "::1", "localhost"]) assert.equal(warningsOf({ host }), "");
    const exposed = [
      ...["10.0.0.1", "0.0.0.0", "::", "n1.example", "127.example"].map((host) => ({ host })),
      { host: "127.0.0.1", listen: { host: "0.0.0.0" } },
      { host: "proxy.example", listen: { host: "127.0.0.1" } },
    ];
    for (const api of exposed) {
      assert.match(warningsOf(api), /registration is open.*"registration": "admin"/);
      assert.doesNotMatch(warningsOf(api, {}), /registration/);
    }
  });

  test("a host may contain neither a port nor brackets", () => {
    const [node] = valid.nodes;
    for (const host of ["10.0.0.1:4001", "[::1]"])
      assert.match(
        problemsOf({ ...valid, nodes: [{ ...node, api: { host, port: 4001 } }] }),
        /nodes\[0\]\.api\.host: must be a host name or an IP address .* without brackets/,
      );
  });

  test("certificate paths are relative to the configuration file", () => {
    const tls = { certificate: "fullchain.pem", key: "/etc/deposito/privkey.pem" };
    assert.deepEqual(load({ ...valid, tls }).tls, { ...tls, certificate: join(folder, "fullchain.pem") });
    assert.match(problemsOf({ ...valid, tls: { certificate: "fullchain.pem" } }), /tls\.key: missing/);
  });

  test("a cluster without a voter is refused", () => {
    assert.match(problemsOf({ ...valid, nodes: [{ ...valid.nodes[0], role: "storage" }] }), /nodes: .*voter/);
  });

  test("an election timeout too close to the heartbeat is refused", () => {
    const problems = problemsOf({ ...valid, raft: { heartbeatMs: 200, electionTimeoutMs: 300 } });
    assert.match(problems, /raft\.electionTimeoutMs: must be at least three times/);
  });

  test("invalid JSON and a missing file each produce one clear line", () => {
    assert.match(problemsOf("{"), /is not JSON/);
    assert.throws(() => loadConfig(join(folder, "absent.json"), {}), /cannot read .*absent\.json/);
  });
});
