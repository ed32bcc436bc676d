/**
 * <b>Frozen.</b> The adapter of release 0.5, for runs that are not exact. It has guesses about
 * which question a call asks, and about the memory that a tool changes. They decide results, so
 * programs and histories depend on them. Add no guess, and change one only where it harms a correct
 * program.
 *
 * <p>Begin with {@code AgentBuilder}. {@code Question} is the {@code CallNaming}, and {@code
 * StateObserver} is the {@code CallObserver}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.langchain4j.release05;

import org.apiguardian.api.API;
