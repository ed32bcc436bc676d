/**
 * One try of a call to a model's provider, for both adapters. Begin with {@code ProviderClient}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.langchain4j.provider;

import org.apiguardian.api.API;
