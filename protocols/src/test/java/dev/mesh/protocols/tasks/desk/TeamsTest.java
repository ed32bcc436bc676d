package dev.mesh.protocols.tasks.desk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.simulation.SeededRandom;
import dev.mesh.protocols.simulation.Seeds;
import dev.mesh.protocols.tasks.books.DeskSettings;
import dev.mesh.protocols.tasks.data.KindRetention;
import dev.mesh.protocols.tasks.data.Team;
import dev.mesh.protocols.tasks.data.TeamUse;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.OperatorCall;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.rows.Table;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests who loses tasks when space runs out, and the quota of space. */
@Tag("lane2")
class TeamsTest {
  private static final int SPACE = 400_000;
  private static final long HOUR = 3_600_000;

  /** The spaces of ended tasks, with the last word of the kinds that fill them. */
  enum Place {
    FAILURES,
    PAGES,
    ARCHIVE
  }

  private DeskFixture desk;
  private int tasks;

  private void start(String... teams) {
    desk = new DeskFixture(new DeskSettings(SPACE, 1 << 20, HOUR, HOUR, SPACE, 100, 1_000, 2_000));
    desk.level = Build.LEVEL_4;
    for (String owner : List.of("billing", "shop", "other")) {
      KindRetention own =
          new KindRetention(owner + "." + Place.ARCHIVE, KindRetention.Source.CODE, HOUR);
      desk.call(new OperatorCall.SetRetention(desk.nextCall(), own));
    }
    List.of(teams).forEach(it -> set(Team.named(it)));
  }

  private void set(Team change) {
    desk.call(new OperatorCall.SetTeam(desk.nextCall(), change));
  }

  private String run(String owner, Place place, int bytes, StepCommand... steps) {
    String id = owner + ".t" + (1_000 + tasks++);
    String kind = owner + "." + place;
    boolean fails = place == Place.FAILURES;
    desk.submit(id, DeskFixture.spec().kind(kind).build(), "x".repeat(fails ? bytes : 1));
    desk.offer(DeskFixture.A, 1, kind);
    AwardedTask award = desk.award(DeskFixture.A);
    desk.offer(DeskFixture.A, 0, kind);
    Bytes output = Bytes.utf8("x".repeat(fails ? 1 : bytes));
    desk.end(DeskFixture.A, award, fails ? Outcome.FAILURE : Outcome.SUCCESS, output, steps);
    desk.pass(10);
    return id;
  }

  private List<String> flood(String owner, Place place) {
    List<String> ids = new ArrayList<>();
    while (ids.size() < 20) {
      ids.add(run(owner, place, 40_000));
    }
    return ids;
  }

  private boolean isKept(String id) {
    desk.call(new Call.Get(desk.nextCall(), id, 0));
    return desk.answers.get(0) instanceof Answer.Found;
  }

  @ParameterizedTest
  @EnumSource
  void aFloodCostsOnlyTheOldestTasksOfItsOwnTeam(Place place) {
    Seeds.run(2, seed -> new TeamsTest().drawFlood(place, new SeededRandom(seed)));
  }

  private long drawFlood(Place place, SeededRandom draws) {
    start("billing", "shop");
    List<String> owners = new ArrayList<>(List.of("billing", "shop", "other"));
    String large = owners.remove(draws.below(3));
    Map<String, TaskRecord> small = new LinkedHashMap<>();
    Map<String, Integer> flood = new LinkedHashMap<>();
    while (flood.size() < 30) {
      if (small.isEmpty() || draws.chance(55)) {
        String id =
            run(
                draws.pick(owners),
                draws.chance(70) ? place : draws.pick(List.of(Place.values())),
                draws.below(1_000));
        small.put(id, desk.view(id).record());
      } else {
        int bytes = 20_000 + draws.below(20_000);
        flood.put(run(large, place, bytes), bytes);
      }
      if (draws.chance(5)) {
        desk.restart();
      }
    }

    small.forEach((id, task) -> assertTrue(isKept(id) && task.equals(desk.view(id).record()), id));
    List<String> kept = flood.keySet().stream().filter(this::isKept).toList();
    assertEquals(flood.keySet().stream().skip(flood.size() - kept.size()).toList(), kept);
    int keptBytes = kept.stream().mapToInt(flood::get).sum();
    assertTrue(keptBytes > SPACE / 2 && keptBytes <= SPACE, () -> keptBytes + " bytes are kept");
    desk.pass(2 * HOUR);
    desk.restart();
    assertEquals(List.of(), List.copyOf(desk.state.kinds().names()));
    assertEquals(0, desk.disk.size(Table.SHELVES));
    return keptBytes;
  }

  @ParameterizedTest
  @EnumSource(names = {"FAILURES", "PAGES"})
  void aDotMakesNoTeam(Place place) {
    start();
    String oldest = run("billing", place, 10);
    flood("shop", place);
    assertFalse(isKept(oldest));
  }

  @Test
  void theArchiveSparesTheLargestKindOfASmallTeam() {
    start("billing", "shop");
    String largest = run("billing", Place.ARCHIVE, 100_000);
    List<String> flood = new ArrayList<>();
    for (int i = 0; i < 10; i++) {
      flood.add(run("shop.k" + i, Place.PAGES, 1, step(50_000)));
    }
    assertTrue(isKept(largest));
    assertEquals(
        5,
        flood.stream()
            .filter(it -> desk.state.ended().archive().findBrief(it).isPresent())
            .count());
  }

  private static StepCommand step(int bytes) {
    return new StepCommand.Store("a", Bytes.utf8("x".repeat(bytes)));
  }

  @Test
  void aTaskKeepsItsWholeHistoryWhenItsPageGoes() {
    start("billing", "shop");
    String id = run("billing", Place.PAGES, 1, step(50_000));
    TaskRecord whole = desk.state.kept().findWhole(id).orElseThrow();
    flood("shop", Place.PAGES);
    desk.restart();
    assertEquals(whole, desk.state.kept().findWhole(id).orElseThrow());
    desk.pass(HOUR);
    assertFalse(isKept(id));
  }

  @Test
  void aQuotaBoundsTheOpenTasksOfAllKindsOfItsTeam() {
    start("billing");
    set(new Team("shop", 100_000, 7));
    set(Team.named("shop"));
    desk.restart();

    assertInstanceOf(Answer.Taken.class, submit("shop.a"));
    Answer.Refused refusal = assertInstanceOf(Answer.Refused.class, submit("shop.b"));
    assertEquals(Answer.Reason.FULL, refusal.reason());
    assertTrue(refusal.message().contains("quota of 100000"), refusal::message);
    assertInstanceOf(Answer.Taken.class, submit("billing.a"));
    assertInstanceOf(Answer.Taken.class, submit("shopping.a"));
    set(new Team("shop", 0, Team.UNCHANGED));
    assertInstanceOf(Answer.Taken.class, submit("shop.b"));
  }

  private Answer submit(String kind) {
    desk.submit(kind, DeskFixture.spec().kind(kind).build(), "x".repeat(60_000));
    return desk.answers.get(0);
  }

  @Test
  void failedAndArchivedTasksShareAQuota() {
    start();
    set(new Team("shop", 170_000, 0));
    List<String> failed = flood("shop", Place.FAILURES);
    assertEquals(failed.subList(16, 20), failed.stream().filter(this::isKept).toList());
    List<String> archived = flood("shop", Place.ARCHIVE);

    assertEquals(failed.subList(18, 20), failed.stream().filter(this::isKept).toList());
    assertEquals(archived.subList(18, 20), archived.stream().filter(this::isKept).toList());
    desk.call(new OperatorCall.GetTeams(desk.nextCall()));
    TeamUse use = ((Answer.Teams) desk.answers.get(0)).teams().get(0);
    assertEquals(4, use.endedBytes() / 40_000);
  }

  @Test
  void refusesOneTeamTooMany() {
    start();
    for (int i = 0; i < Team.MAX; i++) {
      assertTrue(desk.state.teams().set(Team.named("t" + i)));
    }
    set(Team.named("late"));
    assertInstanceOf(Answer.Refused.class, desk.answers.get(0));
    set(new Team("t0", 0, 1));
    assertInstanceOf(Answer.Taken.class, desk.answers.get(0));
  }
}
