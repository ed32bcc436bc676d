package dev.mesh.cli.security;

import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.Table;
import dev.mesh.client.Reply;
import dev.mesh.client.operator.Quota;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mesh quota}: shows and sets the quotas of teams. */
@Command(
    name = "quota",
    description = "Bound the space and the rate of a team. Without options: list the teams.")
public final class QuotaCommand implements Runnable {
  @Mixin private ClientOptions mesh;

  @Parameters(arity = "0..1", paramLabel = "TEAM", description = "A team that a token has named.")
  private String team;

  @Option(
      names = "--space",
      paramLabel = "SIZE",
      description =
          "Like 2GiB: for the team's open tasks, and again for its ended ones, of which the oldest are deleted. 0 removes the quota.")
  private String space;

  @Option(
      names = "--rate",
      paramLabel = "N",
      description = "Requests a second at each peer. 0 removes the quota.")
  private Integer rate;

  @Override
  public void run() {
    mesh.print(
        space == null && rate == null ? list() : List.of(set()),
        new Table("team", "open", "ended", "space", "rate"),
        it ->
            List.of(
                it.team(),
                textOf(it.openBytes()),
                textOf(it.endedBytes()),
                it.spaceBytes() == 0 ? "-" : textOf(it.spaceBytes()),
                it.requestsPerSecond() == 0 ? "-" : it.requestsPerSecond() + "/s"));
  }

  private List<Reply<Quota>> list() {
    List<Reply<Quota>> quotas =
        mesh.operator().quotas().stream()
            .filter(it -> team == null || team.equals(it.value().team()))
            .toList();
    if (team != null && quotas.isEmpty()) {
      throw CliException.wrongUsage(
          "you can see no team '%s'; 'mesh quota' lists the teams".formatted(team));
    }
    return quotas;
  }

  private Reply<Quota> set() {
    if (team == null) {
      throw CliException.wrongUsage("--space and --rate need a TEAM");
    }
    Optional<Long> bytes = Optional.ofNullable(space).map(QuotaCommand::bytesOf);
    return mesh.operator().setQuota(team, new Quota.Request(bytes, Optional.ofNullable(rate)));
  }

  private static long bytesOf(String size) {
    try {
      return ConfigFactory.parseMap(Map.of("size", size)).getBytes("size");
    } catch (ConfigException | IllegalArgumentException e) {
      throw CliException.wrongUsage(
          "--space '%s' is no size; write it like 500MiB or 2GiB".formatted(size));
    }
  }

  private static String textOf(long bytes) {
    return String.format(Locale.ROOT, "%,.1f MiB", (double) bytes / (1 << 20));
  }
}
