/**
 * <b>Frozen.</b> The guesses of release 0.5 about which question a call asks, and about the memory
 * that a tool changes. They decide results, so programs and histories depend on them. Add no guess,
 * and change one only where it harms a correct program.
 *
 * <p>{@code Question} is the {@code CallNaming}, and {@code StateObserver} is the {@code
 * CallObserver}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.langchain4j.release05;

import org.apiguardian.api.API;
