package dev.mesh.cli.security;

import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.Table;
import dev.mesh.client.Reply;
import dev.mesh.client.operator.Token;
import dev.mesh.client.operator.TokenScope;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mesh token}: makes, lists, rotates and revokes the bearer tokens of clients. */
@Command(name = "token", description = "Let programs use a secure mesh, each under its own name.")
public final class TokenCommand {
  /** The options that give a token a scope. */
  static final class Limits {
    @Option(
        names = "--team",
        paramLabel = "TEAM",
        description = "Reach only the tasks and names that begin with 'TEAM.'.")
    private String team;

    @Option(
        names = "--only-kinds",
        paramLabel = "KIND",
        description = "Work only with tasks of these kinds, separated by commas.")
    private List<String> onlyKinds = List.of();

    @Option(
        names = "--may-start",
        paramLabel = "KIND",
        description = "Also submit tasks of these kinds, even of another team.")
    private List<String> mayStart = List.of();

    @Option(
        names = "--may-notify",
        paramLabel = "HOST",
        description = "Let tasks report their ends to these hosts.")
    private List<String> mayNotify = List.of();

    TokenScope scope() {
      return new TokenScope(
          Optional.ofNullable(team), split(onlyKinds), split(mayStart), split(mayNotify));
    }

    /** Keeps empty names, so that an unset variable in a script is refused and gives no rights. */
    private static List<String> split(List<String> lists) {
      return lists.stream().flatMap(it -> Stream.of(it.split(",", -1))).toList();
    }
  }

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
      @Option(
              names = "--ttl",
              paramLabel = "DURATION",
              description = "Let the token expire after this time, like 90d. Default: never.")
          Duration ttl,
      @Mixin Limits limits,
      @Mixin ClientOptions mesh) {
    Reply<Token> answer =
        mesh.operator().addToken(name, role, limits.scope(), Optional.ofNullable(ttl));
    mesh.print(answer.json(), answer.value().token().orElse(""));
  }

  @Command(
      name = "rotate",
      description = "Print a new secret for a token, which keeps its rights and its passes.")
  void rotate(
      @Parameters(paramLabel = "NAME", description = "Name of the token.") String name,
      @Option(
              names = "--overlap",
              paramLabel = "DURATION",
              description = "How long the earlier secrets stay valid. Default: 1h.")
          Duration overlap,
      @Option(
              names = "--ttl",
              paramLabel = "DURATION",
              description = "Let the token expire after this time. Default: its last ttl, if any.")
          Duration ttl,
      @Mixin ClientOptions mesh) {
    Token.Rotation how = new Token.Rotation(Optional.ofNullable(overlap), Optional.ofNullable(ttl));
    Reply<Token> answer = mesh.operator().rotateToken(name, how);
    mesh.print(answer.json(), answer.value().token().orElse(""));
  }

  @Command(name = "list", description = "List the names, roles and scopes of all tokens.")
  void list(@Mixin ClientOptions mesh) {
    mesh.print(
        mesh.operator().tokens(),
        new Table("name", "role", "created", "scope"),
        it ->
            List.of(
                it.token().name(),
                it.token().role(),
                it.token().created().orElse(""),
                describe(it.scope(), it.token())));
  }

  private static String describe(TokenScope scope, Token token) {
    return Stream.of(
            Map.entry("team ", scope.team().stream().toList()),
            Map.entry("only ", scope.onlyKinds()),
            Map.entry("may start ", scope.mayStart()),
            Map.entry("may notify ", scope.mayNotify()),
            Map.entry("until ", token.expires().map(String::valueOf).stream().toList()),
            Map.entry(
                "earlier secrets until ",
                token.overlapEnds().map(String::valueOf).stream().toList()))
        .filter(it -> !it.getValue().isEmpty())
        .map(it -> it.getKey() + String.join(",", it.getValue()))
        .collect(Collectors.joining("; "));
  }

  @Command(name = "revoke", description = "Make a token invalid.")
  void revoke(
      @Parameters(paramLabel = "NAME", description = "Name of the token.") String name,
      @Mixin ClientOptions mesh) {
    mesh.print(mesh.operator().revokeToken(name));
  }
}
