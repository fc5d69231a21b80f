import base64, os, shutil, time, urllib.error, urllib.parse, urllib.request, uuid

nodes = os.environ["NODES"].split()
login = "Basic " + base64.b64encode(os.environ["CLIENT"].encode()).decode()

def send(method, name, path=None, fields={}):
    fields = {"Authorization": login, "Idempotency-Key": str(uuid.uuid4()), **fields}
    for attempt in range(10):
        url = nodes[attempt % len(nodes)] + "/v1/files/" + urllib.parse.quote(name)
        body = path and open(path, "rb")
        try:
            return urllib.request.urlopen(urllib.request.Request(url, body, fields, method=method), timeout=90)
        except urllib.error.HTTPError as error:
            if error.code != 429 and error.code < 500:
                raise SystemExit(error.read().decode())
        except OSError:
            pass  # no response: the request may still have succeeded
        time.sleep(attempt / 4)
    raise SystemExit("no node responded")

print(send("PUT", "reports/report #3.pdf", "report #3.pdf", {"If-None-Match": "*"}).status)
with send("GET", "reports/report #3.pdf") as response, open("again.pdf", "wb") as copy:
    shutil.copyfileobj(response, copy)
    if copy.tell() != int(response.headers["Content-Length"]):
        raise SystemExit("the response was cut off")
