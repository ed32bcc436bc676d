package dev.mesh.recipes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.task.TasksException;
import dev.mesh.testkit.workflow.WorkflowKit;
import dev.mesh.workflow.TaskHandle;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class TripsTest {
  private final WorkflowKit kit = WorkflowKit.replayingEveryStep();
  private final Calls calls = new Calls();
  private TaskHandle<String> trip;

  @BeforeEach
  void planATrip() {
    Trips.register(kit.workflows(), new Hotel());
    kit.workflows()
        .handleJob(
            Trips.FLY,
            (town, job) -> {
              calls.make("fly");
              return "4A";
            });
    kit.workflows()
        .handleJob(
            Trips.GIVE_BACK,
            (seat, job) -> {
              calls.make("give back " + seat);
              return null;
            });
    trip = kit.workflows().start(Trips.TRIP.task("Rome").id("t"));
  }

  @Test
  void aConfirmedTripUndoesNothing() {
    trip.signal(Trips.CONFIRMED, true);
    assertEquals("room 12, 4A", trip.result());
    calls.assertMade("book k1", "fly");
  }

  @Test
  void aDeclinedTripUnwindsAndCompletes() {
    trip.signal(Trips.CONFIRMED, false);
    assertEquals("stayed at home", trip.result());
    calls.assertMade("book k1", "fly", "give back 4A", "release k1");
  }

  @Test
  void aFailedFlightReleasesTheRoom() {
    calls.refuse("fly");
    assertThrows(TasksException.class, trip::result);
    calls.assertMade("book k1", "fly", "release k1");
  }

  @Test
  void aFlightThatOutrunsTheCancelIsGivenBack() {
    calls.during("fly", () -> kit.cancel("t"));
    assertThrows(TasksException.class, trip::result);
    calls.assertMade("book k1", "fly", "give back 4A", "release k1");
  }

  @Test
  void aRetryGoesOnWithTheUndoThatHasFailed() {
    calls.refuse("release k1");
    kit.runUntilIdle();
    kit.cancel("t");
    kit.runUntilIdle();
    assertTrue(trip.view().isStuck());

    calls.during("release k1", () -> {});
    kit.retry("t");
    kit.runUntilIdle();
    assertFalse(trip.view().isStuck());
    calls.assertMade("book k1", "fly", "give back 4A", "release k1", "release k1");
  }

  private final class Hotel implements Trips.Hotel {
    @Override
    public String book(String key, String town) {
      calls.make("book " + calls.nameOf(key));
      return "room 12";
    }

    @Override
    public void release(String key) {
      calls.make("release " + calls.nameOf(key));
    }
  }
}
