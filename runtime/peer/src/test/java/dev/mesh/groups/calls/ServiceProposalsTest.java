package dev.mesh.groups.calls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import dev.mesh.persistence.CheckedConfig;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.raft.Effect;
import dev.mesh.protocols.raft.Input;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests what a {@link LeaderService} hears about a command that does not get into the log. */
class ServiceProposalsTest implements LeaderService.Proposal {
  private final GroupSettings settings =
      GroupSettings.of(CheckedConfig.section(ConfigFactory.load(), "mesh.replication"));
  private final ClientRequests requests =
      new ClientRequests(null, settings, new LocalReplica(settings.calls(), call -> {}), () -> 2);
  private final List<String> heard = new ArrayList<>();

  @Test
  void refusesTheLargestCommandOnlyForLackOfRoom() {
    requests.gather(Bytes.wrap(new byte[GroupSettings.MAX_COMMAND_BYTES]), this);
    Input.Propose batch = requests.takeBatches().get(0);
    requests.onRefused(new Effect.Refused(batch.id(), Optional.empty(), "later"), true);

    assertTrue(batch.payload().length() <= settings.raft().log().maxEntryBytes());
    assertEquals(List.of("refused: later"), heard);
  }

  @Test
  void saysAtOnceThatALargerCommandCanNeverFit() {
    requests.gather(Bytes.wrap(new byte[GroupSettings.MAX_COMMAND_BYTES + 1]), this);

    assertEquals(List.of("too large by 1"), heard);
    assertEquals(List.of(), requests.takeBatches());
  }

  @Override
  public void accepted() {
    heard.add("accepted");
  }

  @Override
  public void refused(String why) {
    heard.add("refused: " + why);
  }

  @Override
  public void tooLarge(int bytes, int maxBytes) {
    heard.add("too large by " + (bytes - maxBytes));
  }

  @Override
  public void applied(Bytes answer) {
    heard.add("applied");
  }
}
