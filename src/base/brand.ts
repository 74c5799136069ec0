declare const brand: unique symbol;

/** A nominal type for values of type `T`. At run time it is a plain `T`. */
export type Brand<T, Name extends string> = T & { readonly [brand]: Name };
