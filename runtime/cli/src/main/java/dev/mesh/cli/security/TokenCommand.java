package dev.mesh.cli.security;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.Table;
import dev.mesh.client.Urls;
import java.nio.charset.StandardCharsets;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mesh token}: makes, lists and revokes the bearer tokens of clients. */
@Command(
    name = "token",
    mixinStandardHelpOptions = true,
    description = "Let programs use a secure mesh, each under its own name.")
public final class TokenCommand {
  private static final String PATH = "/v1/tokens";

  @Command(
      name = "add",
      mixinStandardHelpOptions = true,
      description = "Make a token and print it. The mesh cannot show it again.")
  void add(
      @Parameters(paramLabel = "NAME", description = "Name of the program, agent or person.")
          String name,
      @Option(
              names = "--role",
              paramLabel = "ROLE",
              defaultValue = "work",
              description =
                  "read: change nothing. work (default): also use tasks, memory, locks and votes. admin: also manage peers and tokens.")
          String role,
      @Mixin ClientOptions mesh) {
    ObjectNode body = Console.MAPPER.createObjectNode().put("name", name).put("role", role);
    JsonNode answer =
        mesh.client().writeForJson("POST", PATH, body.toString().getBytes(StandardCharsets.UTF_8));
    mesh.print(answer, answer.path("token").asText());
  }

  @Command(
      name = "list",
      mixinStandardHelpOptions = true,
      description = "List the names and roles of all tokens.")
  void list(@Mixin ClientOptions mesh) {
    JsonNode tokens = mesh.client().get(PATH);
    if (mesh.json()) {
      tokens.forEach(mesh.console()::print);
      return;
    }
    Table table = new Table("name", "role", "created");
    tokens.forEach(
        it ->
            table.row(
                it.path("name").asText(), it.path("role").asText(), it.path("created").asText()));
    table.lines().forEach(mesh.console()::print);
  }

  @Command(name = "revoke", mixinStandardHelpOptions = true, description = "Make a token invalid.")
  void revoke(
      @Parameters(paramLabel = "NAME", description = "Name of the token.") String name,
      @Mixin ClientOptions mesh) {
    mesh.printMessage(mesh.client().delete(PATH + "/" + Urls.encode(name)));
  }
}
