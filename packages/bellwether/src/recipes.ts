/** What clients do together: the same as `@bellwether/client/recipes`. */
export * from '#recipes';
