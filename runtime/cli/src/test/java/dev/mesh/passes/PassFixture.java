package dev.mesh.passes;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.cli.node.TestNode;
import dev.mesh.client.KeyFile;
import dev.mesh.http.body.Json;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandler;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;

/**
 * The peer of {@link PassesTest}, and its callers. In JSON, each {@code '} stands for {@code "}.
 */
abstract class PassFixture {
  static final String SHOP = "https://shop.example.org";
  static final String[] AS_PERSON = {"Accept", "text/html"};
  static final String[] AS_PAGES = {"Accept", "application/json"};

  static Path folder;
  static TestNode peer;

  /** The holder of the peer's key. */
  static Caller admin;

  /** A caller without a token or a key. */
  static Caller browser;

  static void start(Path home) {
    folder = home;
    TestNode.command(0, "keys init --dir", folder.toString());
    peer =
        TestNode.start(
            folder.resolve("data"),
            "mesh.security.keys = \"%s\"".formatted(folder.resolve("peer.pem")));
    peer.mesh();
    admin = withKey("peer");
    browser = withKey("ca");
  }

  static Caller withKey(String name) {
    return new Caller(
        HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .sslContext(KeyFile.read(folder.resolve(name + ".pem")).newContext())
            .build(),
        Optional.empty());
  }

  static Caller newToken(String name, String fields) {
    JsonNode made = admin.post("/v1/tokens", "{'name':'%s',%s}".formatted(name, fields)).json(201);
    return browser.withToken(made.get("token").asText());
  }

  /** Submits a task whose kind is its id, and which no worker takes by itself. */
  static String submit(String id) {
    return submit(id, id);
  }

  static String submit(String id, String kind) {
    admin.post("/v1/tasks", "{'id':'%s','kind':'%s','retries':0}".formatted(id, kind)).json(202);
    return id;
  }

  static Run claim(String id) {
    String claim = "{'worker':'w','task':'%s','wait':'60s','lease':'10m'}".formatted(id);
    return new Run(id, admin.post("/v1/work", claim).json(200).at("/0/token").asLong());
  }

  /** Returns the values of the signals that a task has got. */
  static List<String> signalsOf(String id) {
    return admin
        .get("/v1/tasks/" + id + "/history")
        .json(200)
        .get("entries")
        .valueStream()
        .filter(it -> it.get("name").asText().startsWith("signal:"))
        .map(it -> it.has("text") ? it.get("text").asText() : it.get("value").toString())
        .toList();
  }

  /** A claimed task, for which the test is the worker. */
  record Run(String id, long token) {
    void store(String steps) {
      report("steps", "'steps':[%s]".formatted(steps));
    }

    void emit(int number, String text) {
      store("{'name':'note:chunk:%d:say','value':'%s'}".formatted(number, text));
    }

    void report(String route, String fields) {
      admin
          .post("/v1/tasks/%s/%s".formatted(id, route), "{'token':%d,%s}".formatted(token, fields))
          .json(200);
    }
  }

  record Answer(HttpResponse<String> response) {
    int status() {
      return response.statusCode();
    }

    String text(int status) {
      assertEquals(status, status(), response::body);
      return response.body();
    }

    JsonNode json(int status) {
      return Json.readTree(text(status).getBytes(StandardCharsets.UTF_8));
    }

    String header(String name) {
      return response.headers().firstValue(name).orElse("");
    }
  }

  /** A client. Headers are given as names and values in turn. */
  record Caller(HttpClient http, Optional<String> token) {
    Caller withToken(String value) {
      return new Caller(http, Optional.of(value));
    }

    Answer askForPass(String task, String fields) {
      return post("/v1/tasks/" + task + "/passes", "{" + fields + "}");
    }

    /** Makes a pass, and returns its path. */
    String pass(String task, String fields) {
      return askForPass(task, fields).json(201).get("path").asText();
    }

    Answer get(String path, String... headers) {
      return send("GET", path, BodyPublishers.noBody(), headers);
    }

    Answer delete(String path) {
      return send("DELETE", path, BodyPublishers.noBody());
    }

    Answer post(String path, String body, String... headers) {
      return send("POST", path, BodyPublishers.ofString(body.replace('\'', '"')), headers);
    }

    Answer send(String method, String path, BodyPublisher body, String... headers) {
      return new Answer(exchange(method, path, body, BodyHandlers.ofString(), headers));
    }

    /** Opens a stream, and returns its lines as they arrive. */
    Iterator<String> follow(String path) {
      var response = exchange("GET", path, BodyPublishers.noBody(), BodyHandlers.ofLines());
      assertEquals(200, response.statusCode());
      return response.body().iterator();
    }

    private <T> HttpResponse<T> exchange(
        String method, String path, BodyPublisher body, BodyHandler<T> reader, String... headers) {
      HttpRequest.Builder request =
          HttpRequest.newBuilder(URI.create(peer.node().url() + path))
              .method(method, body)
              .header("Content-Type", "application/json");
      token.ifPresent(it -> request.header("Authorization", "Bearer " + it));
      for (int i = 0; i < headers.length; i += 2) {
        request.setHeader(headers[i], headers[i + 1]);
      }
      try {
        return http.send(request.build(), reader);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new AssertionError(e);
      }
    }
  }
}
