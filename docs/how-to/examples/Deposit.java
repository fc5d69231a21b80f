import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Base64;
import java.util.UUID;

class Deposit {
  static final String[] nodes = System.getenv("NODES").split(" ");
  static final String login = "Basic " + Base64.getEncoder().encodeToString(System.getenv("CLIENT").getBytes());
  static final HttpClient http = HttpClient.newHttpClient();

  static int send(HttpRequest.Builder request, String name, String outputFile) throws Exception {
    var path = "/v1/files/" + URLEncoder.encode(name, StandardCharsets.UTF_8).replace("+", "%20").replace("%2F", "/");
    request.header("Authorization", login).header("Idempotency-Key", UUID.randomUUID().toString());
    for (int attempt = 0; attempt < 10; attempt++) {
      request.uri(URI.create(nodes[attempt % nodes.length] + path));
      try {
        int status = http.send(request.build(), HttpResponse.BodyHandlers.ofFile(Path.of(outputFile))).statusCode();
        if (status < 400) return status;
        if (status != 429 && status < 500) throw new IllegalStateException(status + ": see " + outputFile);
      } catch (IOException noResponse) {
        // No response: the request may still have succeeded.
      }
      Thread.sleep(250 * attempt);
    }
    throw new IllegalStateException("no node responded");
  }

  public static void main(String[] args) throws Exception {
    var file = HttpRequest.BodyPublishers.ofFile(Path.of("report #3.pdf"));
    var deposit = HttpRequest.newBuilder().PUT(file).header("If-None-Match", "*");
    System.out.println(send(deposit, "reports/report #3.pdf", "response.json"));
    send(HttpRequest.newBuilder(), "reports/report #3.pdf", "again.pdf");
  }
}
