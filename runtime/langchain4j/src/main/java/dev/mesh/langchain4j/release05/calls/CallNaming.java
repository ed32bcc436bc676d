package dev.mesh.langchain4j.release05.calls;

import java.lang.reflect.Method;

/** Says which stored steps belong to a call of a service. */
public interface CallNaming {
  /**
   * Returns the question of a call: the end of its steps' names, which is the same in every run.
   */
  String questionOf(Class<?> service, Method method, Object[] args);
}
