package dev.mesh.multijvm.teams;

import dev.mesh.cli.node.TestNode;
import dev.mesh.client.Credentials;
import dev.mesh.client.RemoteMesh;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Collectors;

/** A secure peer in this JVM, with tokens of each sort of scope. */
final class TeamPeer implements AutoCloseable {
  private static final String KINDS = "billing.order,billing.part,billing.count";
  private static final Map<String, String> SCOPES =
      Map.of(
          "billing", " --team billing --may-notify hooks.example.org",
          "limited", " --team billing --only-kinds " + KINDS,
          "teamless", " --only-kinds " + KINDS,
          "shop", " --team shop --may-start billing.order",
          "unscoped", "");

  private final Path folder;
  private final TestNode node;
  private final Map<String, String> tokens = new HashMap<>();

  TeamPeer(Path folder) {
    this.folder = folder;
    TestNode.command(0, "keys init --dir", folder.toString());
    node =
        TestNode.start(
            folder.resolve("data"),
            "mesh.http.audit = off, mesh.security.keys = \"%s\""
                .formatted(folder.resolve("peer.pem")));
    node.mesh();
    SCOPES.forEach((name, scope) ->
        tokens.put(name, asAdmin(0, "token add " + name + " --role work" + scope)));
  }

  String asAdmin(int exitCode, String command) {
    return node.run(exitCode, command, "--keys=" + folder.resolve("peer.pem"));
  }

  String url() {
    return node.node().url();
  }

  String token(String name) {
    return tokens.get(name);
  }

  RemoteMesh client(String token) {
    return new RemoteMesh(
        node.client(Credentials.of(folder.resolve("ca.pem")).withToken(tokens.get(token))));
  }

  /** Returns a shell's assignments: the mesh, the token of billing, and each as TOKEN_name. */
  String environment() {
    return "MESH_URL=%s MESH_KEYS='%s' MESH_HTTP_TOKEN=%s"
            .formatted(node.node().url(), folder.resolve("ca.pem"), tokens.get("billing"))
        + tokens.entrySet().stream()
            .map(it -> " TOKEN_%s=%s".formatted(it.getKey(), it.getValue()))
            .collect(Collectors.joining());
  }

  @Override
  public void close() {
    node.node().abort();
  }
}
