namespace Pipeline.Storage;

/// <summary>A file as local Parquet.</summary>
/// <param name="Parquet">The local file.</param>
/// <param name="Footer">Its footer, with the columns' types as they were before Parquet stored them.</param>
/// <param name="Warnings">What was guessed, skipped or changed.</param>
/// <param name="Report">The findings behind the warnings.</param>
internal sealed record ConvertedFile(string Parquet, ParquetFooter Footer, IReadOnlyList<string> Warnings, ReadReport Report);
