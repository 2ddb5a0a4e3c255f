namespace Pipeline.Sql;

/// <summary>How much of one member counts at most. What a total can tell of anybody follows from it.</summary>
/// <param name="Least">A group with fewer members is not shown by itself.</param>
/// <param name="Groups">In how many groups a member counts.</param>
/// <param name="Rows">How many rows of a member count in a group.</param>
/// <param name="Bounds">Least and greatest contribution of a member to a sum, and least and greatest average, by the names of the columns.</param>
internal sealed record MemberLimits(int Least, int Groups, int Rows, IReadOnlyDictionary<string, (double Least, double Most)> Bounds);

/// <summary>A whole number that is added up over members, of which each contributes a bounded part. Whole numbers add up exactly, in any order, so that no
/// rounding tells of one member.</summary>
/// <param name="Column">The column of the result that it is for.</param>
/// <param name="Sql">A member's contribution, over the columns that <see cref="MemberSql"/> prepares.</param>
/// <param name="Most">The most that a member changes it by in one group.</param>
/// <param name="Scale">How many of it make one: 100 for cents.</param>
/// <param name="Middle">What was taken from each value before; it is added again for each row.</param>
internal sealed record MemberMeasure(int Column, string Sql, long Most, double Scale, double Middle);
