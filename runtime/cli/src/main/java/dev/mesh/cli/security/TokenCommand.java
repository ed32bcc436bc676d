package dev.mesh.cli.security;

import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.Table;
import dev.mesh.client.Reply;
import dev.mesh.client.operator.Token;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mesh token}: makes, lists and revokes the bearer tokens of clients. */
@Command(name = "token", description = "Let programs use a secure mesh, each under its own name.")
public final class TokenCommand {
  @Command(name = "add", description = "Make a token and print it. The mesh cannot show it again.")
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
    Reply<Token> answer = mesh.operator().addToken(name, role);
    mesh.print(answer.json(), answer.value().token().orElse(""));
  }

  @Command(name = "list", description = "List the names and roles of all tokens.")
  void list(@Mixin ClientOptions mesh) {
    mesh.print(
        mesh.operator().tokens(),
        new Table("name", "role", "created"),
        it -> List.of(it.name(), it.role(), it.created().orElse("")));
  }

  @Command(name = "revoke", description = "Make a token invalid.")
  void revoke(
      @Parameters(paramLabel = "NAME", description = "Name of the token.") String name,
      @Mixin ClientOptions mesh) {
    mesh.print(mesh.operator().revokeToken(name));
  }
}
