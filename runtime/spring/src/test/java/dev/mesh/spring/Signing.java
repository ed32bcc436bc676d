package dev.mesh.spring;

import dev.mesh.task.Interceptor;
import dev.mesh.task.Task;
import java.util.function.Consumer;

/** Appends its letter to a tag of each task whose kind begins with "signed". */
record Signing(String letter) implements Interceptor {
  @Override
  public void start(Task task, Consumer<Task> next) {
    String before = task.metadata().tags().getOrDefault("by", "");
    next.accept(task.kind().startsWith("signed") ? task.tag("by", before + letter) : task);
  }
}
