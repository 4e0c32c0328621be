/**
 * What the codec knows about an application's classes: which scalars, enums and collections can be
 * stored, how objects are created and compared, and how the classes have changed between versions.
 * Start with {@code TypeIntrospection} and {@code SchemaHistory}. {@code JsonFormat} is the
 * contract that every format fulfils.
 *
 * <p>{@code ScalarFormat} and {@code ContainerTypes} list the supported standard classes. {@code
 * ObjectInstantiator} rebuilds other objects from their fields, unless {@code OpaqueClasses} finds
 * that unsafe. {@code StructuralEquality} verifies that a copy has lost nothing.
 */
package io.tidemark.machines.internal.codec.schema;
