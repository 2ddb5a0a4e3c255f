namespace Pipeline.Training;

/// <summary>A table of learnt vectors that replaces one input of a network: the number of a category.</summary>
/// <param name="Input">The position of the input.</param>
/// <param name="Count">The number of vectors: one for each category, and one for all other values.</param>
/// <param name="Size">The length of a vector.</param>
public sealed record EmbeddingSpec(int Input, int Count, int Size);
