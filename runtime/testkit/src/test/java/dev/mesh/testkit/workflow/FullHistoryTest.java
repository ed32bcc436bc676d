package dev.mesh.testkit.workflow;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mesh.task.TasksException;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Signal;
import dev.mesh.workflow.TaskHandle;
import dev.mesh.workflow.Workflows;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Values of 300 kB are large ones. Smaller values must pass, too, although they fill a history. */
@Tag("lane2")
class FullHistoryTest extends KitFixture {
  private static final int PAGES = 25;
  private static final Kind<Integer, String> BOOK = Kind.of("book", Integer.class, String.class);
  private static final Kind<String, String> ECHO = Kind.of("copy", String.class, String.class);
  private static final Signal<String> PAGE = Signal.of("page", String.class);

  private final Workflows workflows = kit.workflows();

  private static String page(int number, int size) {
    return number + "x".repeat(size);
  }

  private interface Source {
    String read(int number) throws Exception;
  }

  /** Returns the numbers of the pages that are not as they were made. */
  private static String wrongPages(int size, Source pages) throws Exception {
    StringBuilder wrong = new StringBuilder();
    for (int number = 0; number < PAGES; number++) {
      wrong.append(pages.read(number).equals(page(number, size)) ? "" : " " + number);
    }
    return wrong.toString();
  }

  @ParameterizedTest
  @ValueSource(ints = {200_000, 300_000})
  void stepsAreReplayedAndAStateStillFits(int size) throws Exception {
    workflows.handle(
        BOOK,
        (given, steps) -> {
          String wrong =
              wrongPages(given, it -> steps.step("page", String.class, () -> page(it, given)));
          steps.publish("x".repeat(30_000));
          steps.sleep(HOUR);
          return wrong;
        });

    assertEquals("", workflows.start(BOOK.task(size)).result());
  }

  @ParameterizedTest
  @ValueSource(ints = {200_000, 300_000})
  void theResultsOfChildrenArrive(int size) throws Exception {
    workflows.handle(ECHO, (text, steps) -> text);
    workflows.handle(
        BOOK, (given, steps) -> wrongPages(given, it -> steps.run(ECHO.task(page(it, given)))));

    assertEquals("", workflows.start(BOOK.task(size)).result());
  }

  @ParameterizedTest
  @ValueSource(ints = {200_000, 300_000})
  void signalsArriveOnceAndKeepTheirIds(int size) throws Exception {
    workflows.handle(BOOK, (given, steps) -> wrongPages(given, it -> steps.signal(PAGE)));
    TaskHandle<String> book = workflows.start(BOOK.task(size));
    IntStream.range(0, PAGES - 1).forEach(it -> book.signal(PAGE, page(it, size), "id" + it));

    String last = "id" + (PAGES - 2);
    book.signal(PAGE, page(PAGES - 2, size), last);
    TasksException other =
        assertThrows(TasksException.class, () -> book.signal(PAGE, page(0, size), last));
    book.signal(PAGE, page(PAGES - 1, size), "end");

    assertEquals(TasksException.Code.CONFLICT, other.code());
    assertEquals("", book.result());
  }
}
