import assert from "node:assert/strict";
import { test } from "node:test";
import { publicMetrics } from "../../../node/api/observability/scrapes.ts";

test("Public metrics: byte counts are rounded down, gauges to two significant digits, and other values are unchanged", () => {
  const exact = `# HELP deposito_blob_bytes Plain bytes
deposito_blob_bytes 123456789
deposito_disk_free_bytes{folder="data"} 82433523712
deposito_http_file_bytes_total{direction="in"} 123456789
deposito_node_takes_bytes{node="n1"} 1
deposito_http_request_seconds_sum{route="/v1/files/{name}"} 0.9270768910000042
process_resident_memory_bytes 123456789
`;
  assert.equal(
    publicMetrics(exact),
    exact
      .replace("blob_bytes 123456789", "blob_bytes 120000000")
      .replace("82433523712", "82000000000")
      .replace('"in"} 123456789', '"in"} 120000000'),
  );
});
