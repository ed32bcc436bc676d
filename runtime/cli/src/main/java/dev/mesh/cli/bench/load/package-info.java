/**
 * The loads of benchmarks. {@link dev.mesh.cli.bench.load.SteadyRun} measures a load in its first
 * seconds and after a warm-up. The load is a {@code BenchClient} for the Java API, or an {@code
 * HttpLoad} for {@code --http}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.cli.bench.load;

import org.apiguardian.api.API;
