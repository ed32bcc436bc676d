package dev.mesh.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.task.Task;
import dev.mesh.task.TaskPage;
import dev.mesh.task.TaskSearch;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("lane2")
class ChildFilterTest {
  private final FakeTasks tasks = new FakeTasks(Map.of());

  @Test
  void pagesOfAnySizeAddUpToTheTasksWithoutParents() {
    List<String> kept = List.of("a", "a:", "b", "c", "order:1", "order:2", "x".repeat(201) + ":1");
    kept.forEach(this::submit);
    List.of("a:1", "a:1:1", "a:2", "b:1", "order:1:pay").forEach(this::submit);
    for (int limit = 1; limit <= 8; limit++) {
      for (int maxHidden = 1; maxHidden <= 6; maxHidden++) {
        assertEquals(kept, readAll(TaskSearch.all().limit(limit), maxHidden));
      }
    }
  }

  @Test
  void aPageThatEndsAmongChildrenHasACursor() {
    List.of("a", "b").forEach(this::submit);
    IntStream.range(0, 20).forEach(i -> submit("a:" + i));
    TaskSearch search = TaskSearch.all().limit(2).after("a");
    TaskPage cut = page(search, 3);
    assertEquals(List.of(), cut.tasks());
    assertTrue(cut.next().isPresent());
    assertEquals(List.of("b"), readAll(search, 3));
  }

  private void submit(String id) {
    tasks.enqueue(Task.of("idle").id(id)).toCompletableFuture().join();
  }

  private TaskPage page(TaskSearch search, int maxHidden) {
    return ChildFilter.search(tasks, search, maxHidden).toCompletableFuture().join();
  }

  private List<String> readAll(TaskSearch search, int maxHidden) {
    List<String> ids = new ArrayList<>();
    for (Optional<TaskSearch> next = Optional.of(search); next.isPresent(); ) {
      TaskPage page = page(next.get(), maxHidden);
      assertTrue(page.tasks().size() <= search.limit());
      page.tasks().forEach(it -> ids.add(it.view().id()));
      next = page.next().map(search::after);
    }
    return ids;
  }
}
