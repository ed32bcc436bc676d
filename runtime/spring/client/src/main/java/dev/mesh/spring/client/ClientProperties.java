package dev.mesh.spring.client;

import dev.mesh.client.Credentials;
import dev.mesh.client.MeshClient;
import dev.mesh.client.TextFile;
import dev.mesh.client.worker.WorkerOptions;
import dev.mesh.spring.MeshLifecycle;
import dev.mesh.task.HandlerThreads;
import dev.mesh.wire.JsonFields;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.util.Assert;

/**
 * The checked properties of the client starter. A property that a peer or the command line also has
 * keeps its name.
 *
 * @param isReadinessTied whether Spring's readiness waits for the mesh
 */
record ClientProperties(
    MeshClient client,
    WorkerOptions worker,
    HandlerThreads threads,
    Duration grace,
    boolean isCancelSticky,
    boolean isReadinessTied) {
  private static final Duration RETRY_TIMEOUT = Duration.ofSeconds(30);
  private static final Duration DEFAULT_GRACE = Duration.ofSeconds(20);
  private static final Duration MAX_GRACE = Duration.ofHours(1);

  /**
   * Reads all properties.
   *
   * @param ofTest the peer of a test, which replaces the application's URLs and keys
   * @throws IllegalStateException if a property is invalid, unknown, or only for a peer
   */
  static ClientProperties read(ConfigurableEnvironment environment, Optional<URI> ofTest) {
    PropertyReader in = new PropertyReader(environment);
    boolean isVirtualInSpring = MeshLifecycle.usesVirtualThreads(environment);
    ClientProperties all =
        new ClientProperties(
            client(in, ofTest),
            worker(in),
            in.one("mesh.tasks.virtual-threads", Boolean.class, ClientProperties::threads)
                .orElseGet(() -> threads(isVirtualInSpring)),
            in.one("mesh.node.grace-period", String.class, ClientProperties::grace)
                .orElse(DEFAULT_GRACE),
            in.one("mesh.tasks.sticky-cancel", Boolean.class, it -> it).orElse(false),
            in.one("mesh.readiness", Boolean.class, it -> it).orElse(true));
    in.refuseUnread();
    return all;
  }

  private static MeshClient client(PropertyReader in, Optional<URI> ofTest) {
    Optional<String> token = in.one("mesh.http.token", String.class, ClientProperties::token);
    if (ofTest.isPresent()) {
      in.skip("mesh.url", "mesh.keys");
      return new MeshClient(
          List.of(ofTest.get()), new Credentials(token, Optional.empty()), RETRY_TIMEOUT);
    }
    Credentials keys =
        in.one("mesh.keys", String.class, it -> Credentials.of(Path.of(it)))
            .orElse(Credentials.NONE);
    return in.list("mesh.url", urls -> client(urls, new Credentials(token, keys.tls())))
        .orElseThrow(() ->
            new IllegalStateException(
                "the client starter needs the address of a mesh; set mesh.url or MESH_URL, like http://127.0.0.1:7070"));
  }

  private static MeshClient client(List<String> urls, Credentials credentials) {
    List<URI> peers = urls.stream().map(URI::create).toList();
    for (URI peer : peers) {
      Assert.isTrue(
          credentials.tls().isEmpty() || "https".equalsIgnoreCase(peer.getScheme()),
          () -> "'%s' would not use mesh.keys; begin it with https://".formatted(peer));
    }
    return new MeshClient(peers, credentials, RETRY_TIMEOUT);
  }

  /** The message leaves the token out, because it goes to the log. */
  private static String token(String text) {
    String token = TextFile.strip(text);
    Assert.isTrue(
        token.matches("[ -~]+"),
        "the token has a line break, or a character beyond ASCII; copy it again");
    return token;
  }

  private static WorkerOptions worker(PropertyReader in) {
    WorkerOptions options = WorkerOptions.DEFAULT;
    options = in.one("mesh.worker.name", String.class, options::name).orElse(options);
    options =
        in.one("mesh.worker.concurrency", Integer.class, options::concurrency).orElse(options);
    WorkerOptions named = options;
    options =
        in.one(
                "mesh.worker.session-timeout",
                String.class,
                it -> named.sessionTimeout(JsonFields.duration("the value", it)))
            .orElse(options);
    return options.capabilities(
        in.list("mesh.capabilities", ClientProperties::capabilities).orElse(Set.of()));
  }

  private static Set<String> capabilities(List<String> names) {
    for (String name : names) {
      Assert.isTrue(
          name.matches("[A-Za-z0-9._-]{1,100}"),
          () ->
              "no task can ask for '%.120s'; use 1 to 100 characters of [A-Za-z0-9._-]"
                  .formatted(name));
    }
    return Set.copyOf(names);
  }

  private static HandlerThreads threads(boolean isVirtual) {
    return isVirtual ? HandlerThreads.VIRTUAL : HandlerThreads.PLATFORM;
  }

  private static Duration grace(String text) {
    Duration grace = text.equals("0") ? Duration.ZERO : JsonFields.duration("the value", text);
    Assert.isTrue(
        !grace.isNegative() && grace.compareTo(MAX_GRACE) <= 0,
        () -> "%s is not in 0s to 1h".formatted(text));
    return grace;
  }
}
