package dev.mesh.multijvm.support;

import static org.awaitility.Awaitility.await;

import dev.mesh.testkit.ChildJvm;
import dev.mesh.testkit.PeerProcess;
import dev.mesh.testkit.TestPeer;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The process of an application that embeds the mesh and serves HTTP on the loopback address. It
 * can be restarted with the same configuration file. Several threads may send requests; all other
 * methods are for one thread.
 */
public final class Application implements AutoCloseable {
  private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(20);

  // Shared, because each client has its own threads.
  private static final HttpClient HTTP =
      HttpClient.newBuilder()
          .version(HttpClient.Version.HTTP_1_1)
          .connectTimeout(Duration.ofSeconds(2))
          .build();

  private final String test;
  private final String name;
  private final String mainClass;
  private final Path configuration;
  private final int port;
  private ChildJvm jvm;

  /**
   * @param test the name of the test, which is also the folder of the log
   * @param mainClass the main class, whose only argument is the path of the configuration
   * @param port the HTTP port
   */
  public Application(String test, String name, String mainClass, Path configuration, int port) {
    this.test = test;
    this.name = name;
    this.mainClass = mainClass;
    this.configuration = configuration;
    this.port = port;
  }

  /** Starts the process, and does not wait for it. */
  public void start() {
    jvm = PeerProcess.startApplication(test, name, mainClass, List.of(configuration.toString()));
  }

  /** Waits until the application answers a GET request with status 200. */
  public void awaitAnswer(String path) {
    await(name + " answers " + path)
        .atMost(TestPeer.TIMEOUT.multipliedBy(2)) // on busy cores, the start alone takes a minute
        .failFast(() -> {
          if (!jvm.isAlive()) {
            throw new AssertionError(name + " has ended:\n" + jvm.logTail());
          }
        })
        .until(() -> get(path).isPresent());
  }

  public String name() {
    return name;
  }

  public ChildJvm jvm() {
    return jvm;
  }

  /** Sends a GET request. Returns the body, or empty if there was no answer with status 200. */
  public Optional<String> get(String path) {
    return send(path, HttpRequest.newBuilder().GET());
  }

  /**
   * Sends a POST request. Returns the body, or empty if there was no answer with status 200; the
   * outcome is unknown then.
   */
  public Optional<String> post(String path) {
    return send(path, HttpRequest.newBuilder().POST(HttpRequest.BodyPublishers.noBody()));
  }

  private Optional<String> send(String path, HttpRequest.Builder request) {
    URI uri = URI.create("http://127.0.0.1:" + port + path);
    try {
      HttpResponse<String> response =
          HTTP.send(
              request.uri(uri).timeout(ANSWER_TIMEOUT).build(),
              HttpResponse.BodyHandlers.ofString());
      return Optional.of(response)
          .filter(answer -> answer.statusCode() == 200)
          .map(HttpResponse::body);
    } catch (IOException e) {
      return Optional.empty();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError("interrupted", e);
    }
  }

  /** Kills the process with SIGKILL if it was started. */
  @Override
  public void close() {
    if (jvm != null) {
      jvm.close();
    }
  }
}
