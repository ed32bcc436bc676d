package dev.mesh.recipes;

import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Signal;
import dev.mesh.workflow.Workflows;

/** The program of the page "Sagas and cancels". */
class Trips {
  interface Hotel {
    String book(String key, String town);

    void release(String key);
  }

  static final Kind<String, String> TRIP = Kind.workflow("trip", String.class, String.class);
  static final Kind<String, String> FLY = Kind.job("fly", String.class, String.class);
  static final Kind<String, Void> GIVE_BACK = Kind.job("give-back", String.class, Void.class);
  static final Signal<Boolean> CONFIRMED = Signal.of("confirmed", Boolean.class);

  static void register(Workflows workflows, Hotel hotel) {
    workflows.handle(
        TRIP,
        (town, steps) -> {
          String room =
              steps.step(
                  Step.of("room", String.class, () -> hotel.book(steps.idempotencyKey(), town))
                      .undo(was -> steps.step("release", () -> hotel.release(was.key()))));
          String seat =
              steps
                  .start(
                      "seat",
                      FLY.task(town),
                      was -> steps.run(GIVE_BACK.task(was.result().orElseThrow())))
                  .get();
          if (steps.signal(CONFIRMED)) {
            return room + ", " + seat;
          }
          steps.unwind(); // gives the seat back, and releases the room
          return "stayed at home";
        });
  }
}
