package dev.mesh.cli.client;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.client.Credentials;
import dev.mesh.client.MeshClient;
import dev.mesh.client.Reply;
import dev.mesh.client.TaskCalls;
import dev.mesh.client.TeamPrefix;
import dev.mesh.client.operator.Done;
import dev.mesh.client.operator.RemoteOperator;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * The options {@code --mesh}, {@code --keys} and {@code --json} of every command that sends
 * requests to a peer. Gives the command its {@link MeshClient} and its {@link Console}.
 */
public final class ClientOptions {
  @Spec(Spec.Target.MIXEE)
  private CommandSpec command;

  @Option(
      names = "--mesh",
      paramLabel = "URL",
      split = ",",
      defaultValue = "${env:MESH_URL}",
      description =
          "HTTP address of a peer. Separate several with commas; they are tried in turn."
              + " Default: MESH_URL, or http://127.0.0.1:7070 (https with --keys).")
  private List<String> urls = new ArrayList<>();

  @Option(
      names = "--keys",
      paramLabel = "FILE",
      defaultValue = "${env:MESH_KEYS}",
      description =
          "For a secure mesh: the mesh's ca.pem or a peer's key file. With ca.pem, you also need a token in MESH_HTTP_TOKEN. Default: MESH_KEYS.")
  private Path keys;

  @Option(names = "--json", description = "Print JSON: one object, or one object on each line.")
  private boolean json;

  private final AtomicBoolean hasWarned = new AtomicBoolean();

  public boolean json() {
    return json;
  }

  public boolean hasSeveralPeers() {
    return urls.size() > 1;
  }

  /** Returns the options that lead another command to the same mesh, each after a space. */
  public String address() {
    return Hints.address(command);
  }

  /** Adds the {@link #address} to the commands that a message of the mesh suggests. */
  public String withAddress(String message) {
    return Hints.withAddress(command, message);
  }

  public Console console() {
    return Console.of(command);
  }

  /** Prints the message about a change, or the whole answer if {@code --json} is given. */
  public void print(Reply<? extends Done> answer) {
    print(answer.json(), withAddress(answer.value().message()));
  }

  /** Prints a table with a row for each answer, or the answers if {@code --json} is given. */
  public <T> void print(List<Reply<T>> answers, Table table, Function<T, List<?>> row) {
    if (json) {
      answers.forEach(it -> console().print(it.json()));
    } else {
      answers.forEach(it -> table.row(row.apply(it.value()).toArray()));
      table.lines().forEach(console()::print);
    }
  }

  /** Prints {@code object} if {@code --json} is given, and {@code text} otherwise. */
  public void print(JsonNode object, String text) {
    console().print(json, object, text);
  }

  /** Prints a peer's answer if {@code --json} is given. */
  public void printIfJson(JsonNode answer) {
    if (json) {
      console().print(answer);
    }
  }

  /** Prints a text unless {@code --json} is given. */
  public void printUnlessJson(String text) {
    if (!json) {
      console().print(text);
    }
  }

  public RemoteOperator operator() {
    return new RemoteOperator(client());
  }

  /** Returns a client that fails at once if no peer can answer. */
  public MeshClient client() {
    return client(Duration.ZERO);
  }

  /** Returns calls whose answers have references; {@link #values} prints the large values. */
  public TaskCalls tasks() {
    return new TaskCalls(client()).withReferences();
  }

  public ValuePrinter values() {
    return new ValuePrinter(console(), this::client);
  }

  /** Returns a client that retries for {@code retryTimeout} while no peer can answer. */
  public MeshClient client(Duration retryTimeout) {
    return new MeshClient(peers(), credentials(), retryTimeout);
  }

  /**
   * Returns a client that asks the next peer if the current peer does not answer within {@code
   * answerTimeout}.
   */
  public MeshClient client(Duration retryTimeout, Duration answerTimeout) {
    return new MeshClient(peers(), credentials(), retryTimeout, answerTimeout);
  }

  private List<URI> peers() {
    if (urls.isEmpty()) {
      return List.of(URI.create((keys == null ? "http" : "https") + "://127.0.0.1:7070"));
    }
    return urls.stream().map(ClientOptions::parse).toList();
  }

  private Credentials credentials() {
    Credentials tls = keys == null ? Credentials.NONE : Credentials.of(keys);
    if (oldToken().isPresent()) {
      if (!hasWarned.getAndSet(true)) {
        console().report("mesh: MESH_TOKEN is deprecated as the HTTP token; use MESH_HTTP_TOKEN");
      }
      return tls.withToken(oldToken().get());
    }
    return token().map(tls::withToken).orElse(tls);
  }

  /** Returns the beginning of the names of the token's team. */
  public static TeamPrefix team() {
    return TeamPrefix.of(token());
  }

  public static Optional<String> token() {
    return Optional.ofNullable(System.getenv("MESH_HTTP_TOKEN")).filter(token -> !token.isBlank());
  }

  /**
   * Returns the token of the deprecated variable {@code MESH_TOKEN}, unless there are other
   * credentials. A command that {@code mesh lock} runs has a session, and finds its fencing token
   * in that variable.
   */
  public Optional<String> oldToken() {
    if (keys != null || token().isPresent()) {
      return Optional.empty();
    }
    return Optional.ofNullable(System.getenv("MESH_TOKEN"))
        .filter(token -> !token.isBlank() && System.getenv("MESH_SESSION") == null);
  }

  private static URI parse(String url) {
    try {
      URI uri = URI.create(url.strip().replaceAll("/+$", ""));
      if (uri.getHost() != null
          && ("http".equals(uri.getScheme()) || "https".equals(uri.getScheme()))) {
        return uri;
      }
    } catch (IllegalArgumentException e) {
      throw invalid(url);
    }
    throw invalid(url);
  }

  private static CliException invalid(String url) {
    return CliException.wrongUsage(
        "--mesh '%s' is not an address like http://127.0.0.1:7070".formatted(url));
  }
}
