/**
 * <b>Frozen.</b> The guesses of release 0.5 about what a handler means, and the endings of runs
 * that are not exact. They decide results, so programs and histories depend on them. Add no guess,
 * and change one only where it harms a correct program.
 *
 * <ul>
 *   <li>{@code Namesakes} is the {@code CallNaming}: it tells calls apart by their arguments.
 *   <li>{@code Repeats} is the {@code CallObserver}: it finds the application's own retries.
 *   <li>{@code Origins} is the {@code PartMatcher}: it finds the owners of unknown fields.
 *   <li>{@code CleanupCancels} has the {@code CancelRules}.
 *   <li>{@code Cleanups} and {@code OlderTasks} are the {@code Endings}.
 * </ul>
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.release05;

import org.apiguardian.api.API;
