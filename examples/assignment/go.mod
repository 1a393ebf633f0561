module assignment

go 1.27
